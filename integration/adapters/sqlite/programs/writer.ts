/** Counts in one record, and prints each confirmed count. Arguments: the file, the key, and the last count. */
import { sqliteStore } from "@rollcall/sqlite";

const [path = "", key = "", last = "Infinity"] = process.argv.slice(2);
// It is not disposed: an idle store lets the process end.
const store = sqliteStore({ path, timeoutMs: 100_000 });
const id = { collection: "test/counter", key };

async function count(): Promise<void> {
  const [record] = await store.claim([id]);
  let version = record?.version ?? 0;
  for (let next = Number(record?.state) + 1; next <= Number(last); next++) {
    const write = { ...id, version: version++, state: `${next}`, alarms: [{ name: "count", at: next }], shard: 0 };
    const [result] = await store.commit([write]);
    console.log(result === "ok" ? next : result);
  }
}

void count();
