/** The store in `shop.db`. It stops responding at the first load of many records, and prints "stalled". */
import type { RecordId, Store } from "@rollcall/core/store";
import { sqliteStore } from "@rollcall/sqlite";

const real = sqliteStore({ path: "shop.db", timeoutMs: 60_000 }) as Required<Store>;

function stalling<Result>(load: (ids: readonly RecordId[]) => Promise<Result>) {
  return async (ids: readonly RecordId[]): Promise<Result> => {
    const result = await load(ids);
    if (ids.length < 16) return result;
    console.error("stalled");
    return new Promise(() => {});
  };
}

export const store: Store = { ...real, claim: stalling(real.claim), read: stalling(real.read) };
