/**
 * Measures how fast three Socket.IO servers send to all clients what one of them says, with `@rollcall/socket.io` and with
 * `@socket.io/redis-adapter`. The clients' sockets take most of the time, so it also measures three clients, which shows
 * the adapters.
 */
import { benchmark } from "./lib/benchmark.ts";
import { startRedis } from "./lib/brokers.ts";
import { number } from "./lib/options.ts";
import { Processes } from "./lib/processes.ts";
import { inTurns } from "./lib/rounds.ts";
import { percentile } from "./lib/statistics.ts";
import { verdicts } from "./lib/verdicts.ts";
import { type Chat, startChat } from "./socket.io/chat.ts";

/** The approximate time of a measurement, in milliseconds. */
const ROUND_MS = 500;
/** The limits as multiples of the other adapter's speed: with many clients, and with one for each server. */
const LIMITS = { many: 1.5, few: 1 };

const OPTIONS = {
  clients: number("clients of the three servers", { usual: 1_000, quick: 100, least: 3, most: 10_000 }),
  rounds: number("measurements of each adapter", { usual: 7, quick: 2 }),
};

await benchmark(OPTIONS, async ({ clients, rounds }) => {
  await measure(clients, rounds, LIMITS.many);
  await measure(3, rounds, LIMITS.few);
});

async function measure(clients: number, rounds: number, limit: number): Promise<void> {
  await using processes = new Processes();
  const chats = {
    Rollcall: await startChat(processes, clients),
    Redis: await startChat(processes, clients, await startRedis(processes)),
  };
  for (const inFlight of [1, 16]) {
    const messages = await messagesPerRound(Object.values(chats), inFlight);
    const measured = await inTurns(chats, rounds, async (chat) => {
      const before = await chat.serversUs();
      const { ms, times } = await chat.say(messages, inFlight);
      const usedMs = ((await chat.serversUs()) - before) / 1_000;
      return { ms: ms / messages, p95Ms: percentile(times, 0.95), usedMs: usedMs / messages };
    });
    const title = `${clients} clients, ${inFlight} in flight`;
    measured.print(title, { "ms a broadcast": "ms", p95: "p95Ms", "servers' processor ms": "usedMs" });
    verdicts.atLeast(title, measured.ratio("Redis", "Rollcall", "ms"), limit, " × as fast as with Redis");
  }
}

/** Warms up, and finds how many messages the slowest chat sends in a round. */
async function messagesPerRound(chats: readonly Chat[], inFlight: number): Promise<number> {
  let slowest = 0;
  for (const chat of chats) {
    await chat.say(2 * inFlight, inFlight);
    slowest = Math.max(slowest, (await chat.say(2 * inFlight, inFlight)).ms / (2 * inFlight));
  }
  return Math.max(2 * inFlight, Math.min(2_000, Math.round(ROUND_MS / slowest)));
}
