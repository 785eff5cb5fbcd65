import { setImmediate as nextTurn } from "node:timers/promises";
import { DistributedActor, receptionKey } from "@rollcall/cluster/actors";
import { startLoneNode } from "../lib/lone-node.ts";
import { medianProcessorMs } from "../lib/processor-time.ts";
import { verdicts } from "../lib/verdicts.ts";

class Worker extends DistributedActor.with("ping") {
  ping(): void {}
}

/** Compares one more registration and the next call in a large pool and in a small one. */
export async function measureRegistrations(): Promise<void> {
  await using system = await startLoneNode();
  const oneMoreAmong = (count: number) => {
    const key = receptionKey<Worker>(`workers-${count}`);
    const pool = system.pool(key);
    const register = () => system.receptionist.register(key, system.spawn(Worker));
    for (let at = 0; at < count; at++) register();
    return medianProcessorMs(41, async () => {
      register();
      await nextTurn();
      await pool.ping();
    });
  };
  const ratio = (await oneMoreAmong(10_000)) / (await oneMoreAmong(100));
  console.log();
  verdicts.atMost("one more registration among 10,000 actors", ratio, 3, " × that among 100");
}
