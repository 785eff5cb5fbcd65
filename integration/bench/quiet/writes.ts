import { Processes } from "../lib/processes.ts";
import { inTurns } from "../lib/rounds.ts";
import { installPeers, startEffect, startWorkerd } from "../peers/candidates.ts";
import { write } from "../peers/workloads.ts";
import { startFloor, startRollcall } from "./services.ts";
import { compare, printTimes, TURN, timeCalls } from "./turns.ts";

interface Write {
  readonly name: "append" | "new" | "running";
  readonly title: string;
  readonly peers: readonly ("Effect" | "workerd")[];
  /** The limit for the speed of Rollcall, as a multiple of each peer's. */
  readonly least: number;
  readonly path: (at: number) => string;
}

let made = 0;

export const WRITES: readonly Write[] = [
  {
    name: "running",
    title: "write to a running key",
    peers: ["Effect", "workerd"],
    least: 1.1,
    path: (at) => `add/running-${at % TURN.calls}`,
  },
  { name: "append", title: "append of 1 kB", peers: ["Effect"], least: 1, path: () => "append/room" },
  { name: "new", title: "first write of a new key", peers: ["Effect"], least: 0.9, path: () => `add/new-${made++}` },
];

/** Measures durable writes behind HTTP. */
export async function measureWrites(url: string, writes: readonly Write[], rounds: number, earlier: number) {
  installPeers();
  await using processes = new Processes();
  const ports = {
    floor: (await startFloor(processes, url)).port,
    Rollcall: (await startRollcall(processes, url)).port,
    Effect: await startEffect(processes, url),
    workerd: await startWorkerd(processes),
  };
  for (const { least, path, peers, title } of writes) {
    const candidates = Object.fromEntries(
      (["floor", "Rollcall", ...peers] as const).map((name) => [name, ports[name]]),
    );
    const measure = (port: number, pace = TURN) => timeCalls(pace, (at) => write(port, path(at)));
    await Promise.all(Object.values(candidates).map((port) => measure(port, { calls: earlier, everyMs: 0 })));
    const { median } = printTimes(title, await inTurns(candidates, rounds, (port) => measure(port), 1));
    for (const peer of peers) compare(title, median, peer, least);
  }
}
