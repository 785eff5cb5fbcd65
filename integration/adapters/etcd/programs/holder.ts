/** Acquires a key, works until the lease is lost, and writes when it last worked. Arguments: URL, TTL. */
import { setImmediate } from "node:timers/promises";
import { etcdLease } from "@rollcall/etcd";

const [url = "", ttlMs] = process.argv.slice(2);
const lease = etcdLease({ service: "orders", url, ttlMs: Number(ttlMs) });
const held = await lease.acquire("billing", { owner: "stopped" });
if (!held) throw new Error("The key is not free.");
console.log("acquired");
let workedAt = 0;
for (;;) {
  const now = Date.now();
  if (held.lost.aborted) break;
  workedAt = now;
  await setImmediate();
}
console.log(`worked until ${workedAt}`);
await lease[Symbol.asyncDispose]();
