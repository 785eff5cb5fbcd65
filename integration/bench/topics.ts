/**
 * Measures topics: one process publishes objects of five fields, two others receive them. Side by side with Redis
 * pub/sub and NATS, with bare sockets, and with a slow subscriber.
 */
import { cpus, loadavg } from "node:os";
import { parseArgs } from "node:util";
import { findNats, NatsServer } from "../harness/servers/nats.ts";
import { findRedis, RedisServer } from "../harness/servers/redis.ts";
import { median, spread } from "./lib/statistics.ts";
import { Table } from "./lib/table.ts";
import { Verdicts } from "./lib/verdicts.ts";
import { Subject } from "./topics/subject.ts";

const HELP = `npm run bench -- topics [options]

  --rounds 7      measurements of each candidate (default: 7)
  --only ours     measures Rollcall alone
  --check         exit with 1 if a limit was missed
  --help`;

const { values: options } = parseArgs({
  options: {
    rounds: { type: "string", default: "7" },
    only: { type: "string" },
    check: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});

const OURS = "rollcall";
const FLOOR = "bare sockets";
const RATE_MS = 700;
const DELAY_MS = 500;
const SLOW_MS = 10;
const rounds = Number(options.rounds);

if (options.help) {
  console.log(HELP);
} else if (!(rounds >= 1) || ![undefined, "ours"].includes(options.only)) {
  console.error(`--rounds is at least 1, and --only is ours.\n\n${HELP}`);
  process.exitCode = 2;
} else {
  const verdicts = new Verdicts();
  const load = loadavg().map((average) => average.toFixed(1));
  console.log(`${cpus().length} × ${cpus()[0]?.model}, Node.js ${process.version}, load ${load.join(" ")}`);
  await measure(verdicts);
  const met = verdicts.conclude();
  if (options.check && !met) process.exitCode = 1;
}

/** All candidates take turns in each round. Compared are those of the same round. */
async function measure(verdicts: Verdicts): Promise<void> {
  await using started = new AsyncDisposableStack();
  const ours = started.use(await Subject.start(OURS, "rollcall"));
  const others = options.only === "ours" ? [] : await startOthers();
  for (const other of others) started.use(other);
  const subjects = [ours, started.use(await Subject.start(FLOOR, "floor")), ...others];
  const measured = new Map(subjects.map(({ name }) => [name, { rates: [] as number[], delays: [] as number[] }]));
  for (const subject of subjects) await subject.rate(RATE_MS);
  for (let round = 0; round < rounds; round++) {
    for (const subject of round % 2 === 0 ? subjects : subjects.toReversed()) {
      measured.get(subject.name)?.rates.push(await subject.rate(RATE_MS));
      measured.get(subject.name)?.delays.push(await subject.delayUs(DELAY_MS));
    }
  }
  const table = new Table("objects to two processes", ["messages/s", "median µs from publish to receipt"]);
  for (const [name, { delays, rates }] of measured) table.row(name, [median(rates), median(delays)]);
  table.print();
  const { delays, rates } = measured.get(OURS) as { rates: number[]; delays: number[] };
  for (const [name, other] of measured) {
    if (name === OURS || name === FLOOR) continue;
    const times = rates.map((rate, round) => rate / (other.rates[round] as number));
    const parts = delays.map((delay, round) => delay / (other.delays[round] as number));
    verdicts.atLeast(`messages a second (rounds: ${spread(times)})`, median(times), 5, ` × ${name}`);
    verdicts.atMost(`time from publish to receipt (rounds: ${spread(parts)})`, median(parts), 0.5, ` × ${name}`);
  }
  await ours.addSubscriber(SLOW_MS);
  const slowed: number[] = [];
  for (let round = 0; round < rounds; round++) slowed.push(await ours.rate(RATE_MS));
  // The third process also needs processor time.
  verdicts.atLeast("messages a second beside a slow subscriber", median(slowed) / median(rates), 0.6, " × without");
}

async function startOthers(): Promise<Subject[]> {
  const redis = await RedisServer.start(await findRedis());
  const nats = await NatsServer.start(await findNats("any"));
  return [
    await Subject.start("Redis", "redis", {
      address: redis.url,
      [Symbol.asyncDispose]: () => redis[Symbol.asyncDispose](),
    }),
    await Subject.start("NATS", "nats", {
      address: `127.0.0.1:${nats.port}`,
      [Symbol.asyncDispose]: () => nats[Symbol.asyncDispose](),
    }),
  ];
}
