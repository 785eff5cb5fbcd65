/**
 * Measures entities: calls against calls to an actor and against a lock in Redis, many keys on one node, and a rolling
 * restart and a crash under load.
 */
import { fork } from "node:child_process";
import { once } from "node:events";
import { cpus, loadavg } from "node:os";
import { fileURLToPath } from "node:url";
import { parseArgs } from "node:util";
import { findRedis, RedisServer } from "../harness/servers/redis.ts";
import { NodeSubject } from "./calls/node-subject.ts";
import type { Subject } from "./calls/subject.ts";
import type { ManyKeysFigures } from "./entities/many-keys-node.ts";
import { measureRestarts } from "./entities/restarts.ts";
import { median } from "./lib/statistics.ts";
import { Table } from "./lib/table.ts";
import { Verdicts } from "./lib/verdicts.ts";

const HELP = `npm run bench -- entities [options]

  --rounds 7      measurements of each candidate (default: 7)
  --rate 2000     calls a second during the restart (default: 2000)
  --only calls    measures one part: calls, keys or restarts
  --check         exit with 1 if a limit was missed
  --help`;

const { values: options } = parseArgs({
  options: {
    rounds: { type: "string", default: "7" },
    rate: { type: "string", default: "2000" },
    only: { type: "string" },
    check: { type: "boolean", default: false },
    help: { type: "boolean", default: false },
  },
});

const [rounds, rate] = [Number(options.rounds), Number(options.rate)];
const PARTS = ["calls", "keys", "restarts"];
if (options.help) {
  console.log(HELP);
} else if (!(rounds >= 1) || !(rate >= 10) || (options.only !== undefined && !PARTS.includes(options.only))) {
  console.error(`--rounds is at least 1, --rate at least 10, and --only is ${PARTS.join(", ")}.\n\n${HELP}`);
  process.exitCode = 2;
} else {
  const verdicts = new Verdicts();
  const load = loadavg().map((average) => average.toFixed(1));
  console.log(`${cpus().length} × ${cpus()[0]?.model}, Node.js ${process.version}, load ${load.join(" ")}`);
  const has = (part: string) => options.only === undefined || options.only === part;
  if (has("calls")) await measureCalls(rounds, verdicts);
  if (has("keys")) await measureKeys(verdicts);
  if (has("restarts")) await measureRestarts(rate, verdicts);
  const met = verdicts.conclude();
  if (options.check && !met) process.exitCode = 1;
}

/** All candidates take turns in each round. Compared are those of the same round. */
async function measureCalls(count: number, verdicts: Verdicts): Promise<void> {
  await using started = new AsyncDisposableStack();
  const subjects: Subject[] = [];
  for (const [name, file] of [
    ["actor", "rollcall"],
    ["entity", "entity"],
  ] as const) {
    subjects.push(started.use(await NodeSubject.start(name, file)));
  }
  const redis = await findRedis().catch((error: Error) => console.log(`skipped the lock in Redis: ${error.message}`));
  if (redis) {
    const server = await RedisServer.start(redis);
    const [address, pid] = [server.url, server.process.pid];
    const between = { address, pid, [Symbol.asyncDispose]: () => server[Symbol.asyncDispose]() };
    subjects.push(started.use(await NodeSubject.start("lock in Redis", "redis-lock", between)));
  }
  for (const inFlight of [64, 1_024]) {
    const measured = new Map<string, { readonly rate: number; readonly us: number }[]>();
    for (const subject of subjects) await subject.load({ inFlight, ms: 500 });
    for (let round = 0; round < count; round++) {
      for (const subject of round % 2 === 0 ? subjects : subjects.toReversed()) {
        const before = await subject.processorUs();
        const { calls, ms } = await subject.load({ inFlight, ms: 500 });
        const us = ((await subject.processorUs()) - before) / calls;
        measured.set(subject.name, [...(measured.get(subject.name) ?? []), { rate: (calls / ms) * 1_000, us }]);
      }
    }
    const actor = measured.get("actor") ?? [];
    const table = new Table(`${inFlight} in flight`, ["calls/s", "processor µs per call", "× an actor's"]);
    let cost = 0;
    for (const [name, rows] of measured) {
      const times = median(rows.map(({ us }, round) => us / (actor[round]?.us ?? Number.NaN)));
      if (name === "entity") cost = times;
      table.row(name, [median(rows.map((row) => row.rate)), median(rows.map(({ us }) => us)), times]);
    }
    table.print();
    verdicts.atMost(`a call to an entity, ${inFlight} in flight`, cost, 1.1, " × a call to an actor");
  }
}

async function measureKeys(verdicts: Verdicts): Promise<void> {
  const program = fileURLToPath(new URL("entities/many-keys-node.ts", import.meta.url));
  const child = fork(program, { stdio: ["ignore", "inherit", "inherit", "ipc"], execArgv: ["--expose-gc"] });
  const [{ bytesPerEntity, keysPerSecond }] = (await once(child, "message")) as [ManyKeysFigures];
  console.log("\n100,000 keys on one node");
  verdicts.atLeast("new keys a second", keysPerSecond, 10_000, "");
  verdicts.atMost("memory of an entity without fields", bytesPerEntity, 500, " B");
  await once(child, "exit");
}
