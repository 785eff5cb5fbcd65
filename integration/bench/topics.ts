/**
 * Measures topics: one process publishes objects of five fields, two others receive them. Side by side with Redis
 * pub/sub and NATS, with bare sockets, and with a slow subscriber.
 */
import { benchmark } from "./lib/benchmark.ts";
import { startNats, startRedis } from "./lib/brokers.ts";
import { number, oneOf } from "./lib/options.ts";
import { Processes } from "./lib/processes.ts";
import { inTurns } from "./lib/rounds.ts";
import { median, spread } from "./lib/statistics.ts";
import { verdicts } from "./lib/verdicts.ts";
import { startGroup } from "./topics/group.ts";

const OURS = "rollcall";
const RATE_MS = 700;
const DELAY_MS = 500;
const SLOW_MS = 10;

const OPTIONS = {
  rounds: number("measurements of each candidate", { usual: 7, quick: 2 }),
  only: oneOf("measure without Redis and NATS", ["ours"]),
};

await benchmark(OPTIONS, async ({ only, rounds }) => {
  await using processes = new Processes();
  const ours = await startGroup(processes, "rollcall");
  const others = only === "ours" ? undefined : await startOthers(processes);
  const groups = { [OURS]: ours, "bare sockets": await startGroup(processes, "floor"), ...others };
  for (const group of Object.values(groups)) await group.rate(RATE_MS);
  const measured = await inTurns(groups, rounds, async (group) => ({
    rate: await group.rate(RATE_MS),
    delayUs: await group.delayUs(DELAY_MS),
  }));
  measured.print("objects to two processes", { "messages/s": "rate", "median µs from publish to receipt": "delayUs" });
  for (const name of Object.keys(others ?? {})) {
    const times = measured.ratios(OURS, name, "rate");
    const parts = measured.ratios(OURS, name, "delayUs");
    verdicts.atLeast(`messages a second (rounds: ${spread(times)})`, median(times), 5, ` × ${name}`);
    verdicts.atMost(`time from publish to receipt (rounds: ${spread(parts)})`, median(parts), 0.5, ` × ${name}`);
  }
  await ours.addSubscriber(SLOW_MS);
  const slowed: number[] = [];
  for (let round = 0; round < rounds; round++) slowed.push(await ours.rate(RATE_MS));
  const share = median(slowed) / measured.median(OURS, "rate");
  // The third process also needs processor time.
  verdicts.atLeast("messages a second beside a slow subscriber", share, 0.6, " × without");
});

async function startOthers(processes: Processes) {
  return {
    Redis: await startGroup(processes, "redis", await startRedis(processes)),
    NATS: await startGroup(processes, "nats", await startNats(processes)),
  };
}
