import type { StoreQueue } from "../io/store-queue.js";
import { UNUSED_MS } from "./shard-lock.js";
import type { Tenure } from "./tenure.js";

/** How a new host makes its store open connections: it sends so many `reads` at a time, in so many `rounds`. */
const WARM_UP = { reads: 5, rounds: 2 };

/**
 * Returns a function that prepares a slow store for the first calls: it writes this node's tenure, and makes the store
 * open its connections. Otherwise the calls would wait for a login, which takes several round trips.
 */
export function warmUpOf(requests: StoreQueue, tenure: Tenure): (collection: string) => Promise<unknown> {
  let reading: Promise<unknown> | undefined;
  return (collection) => {
    const read = async () => {
      for (let round = 0; round < WARM_UP.rounds; round++)
        await requests.ask(async (store, request) => await store.peek?.([{ collection, key: "~" }], request));
    };
    tenure.probe(UNUSED_MS);
    reading ??= Promise.allSettled(Array.from({ length: WARM_UP.reads }, read));
    return Promise.all([tenure.trusted(), reading]);
  };
}
