import { setTimeout as pause } from "node:timers/promises";
import type { ClusterSystem } from "@rollcall/cluster";
import { entities } from "@rollcall/entities";
import { freePort } from "../../harness/ports.ts";
import { Processes } from "../lib/processes.ts";
import { joinNode } from "../lib/start-node.ts";
import { verdicts } from "../lib/verdicts.ts";
import { CallLog } from "./call-log.ts";
import type * as Host from "./host-node.ts";
import { Counter, DIRECT } from "./host-node.ts";

const HOST = new URL("host-node.ts", import.meta.url);
const KEYS = 500;
const NODES = 5;
/** Pause between two steps of the restart, in milliseconds. */
const STEP_MS = 300;
/** Calls of keys for each direct call. */
const DIRECT_SHARE = 10;
/** Limit for the pause of a key, in milliseconds. */
const PAUSE_MS = 100;

/**
 * Five processes own 500 keys, and are restarted one after the other under a steady load. Then one is killed. All
 * processes share the processors of this machine, so the pauses of the keys are printed next to those of an actor in a
 * process that stays.
 *
 * @param rate calls a second
 */
export async function measureRestarts(rate: number): Promise<void> {
  const ports = await Promise.all(Array.from({ length: NODES }, () => freePort()));
  const contacts = ports.map((port) => `127.0.0.1:${port}`);
  await using processes = new Processes();
  const start = async (role: "host" | typeof DIRECT, port: number) => {
    const child = processes.fork<typeof Host>(HOST);
    return { child, port, node: await child.call.join(role, port, contacts) };
  };
  const [direct, ...hosts] = await Promise.all([
    start(DIRECT, await freePort()),
    ...ports.map((port) => start("host", port)),
  ]);
  await using system = await joinNode(contacts);
  const load = new Load(system, `${direct.node}/${DIRECT}`, rate);
  await load.during(() => pause(1_000));

  const restart = await load.during(async () => {
    for (const [at, { child, port }] of hosts.entries()) {
      await child.call.leave();
      await child.end();
      hosts[at] = await start("host", port);
      await pause(STEP_MS);
    }
  });
  console.log(`\na rolling restart of ${NODES} processes, ${restart.keys.made} calls at ${rate} a second`);
  verdicts.atMost("failed calls", restart.keys.failures.length, 0, "");
  for (const failure of new Set(restart.keys.failures)) console.log(`    ${failure}`);
  verdicts.atMost("counts that were lost or given twice", restart.keys.wrong, 0, "");
  verdicts.atMost("longest pause of a key", restart.keys.longestMs(), PAUSE_MS, " ms");
  verdicts.report("longest pause of an actor that does not move", restart.direct.longestMs(), " ms");

  let downAt = 0;
  const crash = await load.during(async () => {
    const down = system.cluster.waitFor([`127.0.0.1:${ports[2]}`], "down");
    hosts[2]?.child.signal("SIGKILL");
    await down;
    downAt = performance.now();
    await pause(1_000);
  });
  console.log(`\none of the processes is killed, ${crash.keys.made} calls`);
  const afterMs = crash.keys.longestMs(downAt);
  verdicts.atMost("until all keys answer, after the node is down", afterMs, PAUSE_MS, " ms");
}

type CounterCall = readonly [key: string, add: () => Promise<number>];

/** Calls each key in turn, and sometimes an actor that does not move, without waiting for the answers. */
class Load {
  readonly #counters: readonly CounterCall[];
  readonly #direct: () => Promise<number>;
  readonly #rate: number;

  constructor(system: ClusterSystem, direct: string, rate: number) {
    this.#rate = rate;
    const refs = entities(system).proxy("counter", Counter);
    this.#counters = Array.from({ length: KEYS }, (_, at) => {
      const ref = refs.get(`key-${at}`);
      return [`key-${at}`, () => ref.add()];
    });
    const actor = system.resolve(Counter, direct);
    this.#direct = () => actor.add();
  }

  async during(action: () => Promise<void>): Promise<{ readonly keys: CallLog; readonly direct: CallLog }> {
    const logs = { keys: new CallLog(), direct: new CallLog() };
    const pending = new Set<Promise<void>>();
    const make = (log: CallLog, name: string, add: () => Promise<number>) => {
      const call = log.note(name, add).finally(() => pending.delete(call));
      pending.add(call);
    };
    let isOver = false;
    const over = action().finally(() => {
      isOver = true;
    });
    const begun = performance.now();
    for (let made = 0; !isOver;) {
      for (const due = ((performance.now() - begun) / 1_000) * this.#rate; made < due; made++) {
        const [key, add] = this.#counters[made % KEYS] as CounterCall;
        make(logs.keys, key, add);
        if (made % DIRECT_SHARE === 0) make(logs.direct, DIRECT, this.#direct);
      }
      await pause(1);
    }
    await over;
    await Promise.all(pending);
    return logs;
  }
}
