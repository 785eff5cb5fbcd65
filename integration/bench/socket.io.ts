/**
 * Measures how fast three Socket.IO servers send to all clients what one of them says, with `@rollcall/socket.io` and with
 * `@socket.io/redis-adapter`. The clients' sockets take most of the time, so it also measures three clients, which shows
 * the adapters.
 */
import { cpus, loadavg } from "node:os";
import { parseArgs } from "node:util";
import { findRedis, RedisServer } from "../harness/servers/redis.ts";
import { median } from "./lib/statistics.ts";
import { Table } from "./lib/table.ts";
import { Verdicts } from "./lib/verdicts.ts";
import { Chat } from "./socket.io/chat.ts";

const HELP = `npm run bench -- socket.io [options]

  --clients 1000    clients of the three servers (default: 1000)
  --rounds 7        measurements of each adapter (default: 7)
  --check           exit with 1 if a limit was missed
  --help`;

/** The approximate time of a measurement, in milliseconds. */
const ROUND_MS = 500;
/** The limits as multiples of the other adapter's speed: with many clients, and with one for each server. */
const LIMITS = { many: 1.5, few: 1 };

const { values: options } = parseArgs({
  options: {
    clients: { type: "string", default: "1000" },
    rounds: { type: "string", default: "7" },
    check: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});
const [clients, rounds] = [Number(options.clients), Number(options.rounds)];

if (options.help) {
  console.log(HELP);
} else if (!(clients >= 3 && clients <= 10_000) || !(rounds >= 1)) {
  console.error(`--clients takes 3 to 10000, --rounds at least 1.\n\n${HELP}`);
  process.exitCode = 2;
} else {
  const load = loadavg().map((average) => average.toFixed(1));
  console.log(`${cpus().length} × ${cpus()[0]?.model}, Node.js ${process.version}, load ${load.join(" ")}`);
  await using server = await RedisServer.start(await findRedis());
  const redis = { url: server.url, pid: server.process.pid };
  const verdicts = new Verdicts();
  for (const [count, limit] of [
    [clients, LIMITS.many],
    [3, LIMITS.few],
  ] as const) {
    await using started = new AsyncDisposableStack();
    const chats = [
      { name: "Rollcall", chat: started.use(await Chat.start(count)) },
      { name: "Redis", chat: started.use(await Chat.start(count, redis)) },
    ];
    for (const inFlight of [1, 16])
      await measure(chats, inFlight, `${count} clients, ${inFlight} in flight`, limit, verdicts);
  }
  if (!verdicts.conclude() && options.check) process.exitCode = 1;
}

interface Named {
  readonly name: string;
  readonly chat: Chat;
}

/** The adapters take turns. Compared are measurements of the same round. */
async function measure(
  chats: readonly Named[],
  inFlight: number,
  title: string,
  limit: number,
  verdicts: Verdicts,
): Promise<void> {
  const measured = new Map(chats.map(({ name }) => [name, [] as { ms: number; late: number; us: number }[]]));
  let slowest = 0;
  for (const { chat } of chats) {
    await chat.say(2 * inFlight, inFlight);
    slowest = Math.max(slowest, (await chat.say(2 * inFlight, inFlight)).ms / (2 * inFlight));
  }
  const messages = Math.max(2 * inFlight, Math.min(2_000, Math.round(ROUND_MS / slowest)));
  for (let round = 0; round < rounds; round++) {
    for (const { chat, name } of round % 2 === 0 ? chats : chats.toReversed()) {
      const before = await chat.processorUs();
      const { ms, times } = await chat.say(messages, inFlight);
      const us = (await chat.processorUs()) - before;
      const late = times.toSorted((a, b) => a - b)[Math.floor(times.length * 0.95)] ?? 0;
      measured.get(name)?.push({ ms: ms / messages, late, us: us / messages });
    }
  }
  const table = new Table(title, ["ms a broadcast", "p95", "servers' processor ms"]);
  for (const [name, rows] of measured) {
    const column = (pick: (row: (typeof rows)[number]) => number) => median(rows.map(pick));
    table.row(name, [column(({ ms }) => ms), column(({ late }) => late), column(({ us }) => us / 1_000)]);
  }
  table.print();
  const [ours = [], others = []] = measured.values();
  const times = median(ours.map(({ ms }, round) => (others[round]?.ms ?? Number.NaN) / ms));
  verdicts.atLeast(title, times, limit, " × as fast as with Redis");
}
