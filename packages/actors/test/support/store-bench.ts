import { quietLogger } from "@rollcall/cluster";
import type { RecordId, Store } from "@rollcall/core/store";
import { SimulatedStore, VirtualClock } from "@rollcall/testkit";
import { vi } from "vitest";
import { StoreQueue } from "../../src/storage/io/store-queue.js";

/** The requests of one node to a simulated database, without a cluster and without a limit on live bytes. */
export function storeBench(wrap = (store: Store): Store => store) {
  const clock = new VirtualClock();
  const database = new SimulatedStore({ clock });
  const onDoubt = vi.fn();
  const node = {
    clock,
    logger: quietLogger,
    random: () => 0.5,
    self: { id: "self", system: "shop" },
    settings: { callTimeoutMs: 5_000 },
  };
  const queue = new StoreQueue(wrap(database.connect()), node as never, undefined as never, {
    onDoubt,
    isAwaited: () => false,
  });
  /** Writes a record as another node would. */
  const plant = async (id: RecordId, state: string) => {
    const store = database.connect();
    const [record] = await clock.settle(store.claim([id]));
    await clock.settle(store.commit([{ ...id, version: record?.version ?? 0, state, alarms: [], shard: 0 }]));
  };
  return { clock, database, onDoubt, plant, queue };
}
