import { randomInt } from "node:crypto";
import { DiscoveryError } from "@rollcall/core";
import type { ValuesDefinition } from "@rollcall/core/lease";
import type { Transact } from "./transactions.js";

/**
 * Keeps each value in a key without a session. Its version is a random number in `Flags`, because indexes repeat when
 * the servers have lost their data. Consul compares only indexes, so a write reads first.
 */
export function valuesOn(name: string, transact: Transact, keyOf: (key: string) => string): ValuesDefinition {
  const find = async (Key: string, signal: AbortSignal) => {
    const entries = await transact("the query of a value", [{ Verb: "get", Key }], signal);
    if (entries === undefined) return undefined;
    // A missing key fails the transaction. A key that the token may not read is only left out.
    const { Flags, ModifyIndex, Value } = entries[0] ?? {};
    if (ModifyIndex === undefined) {
      const message = `${name}: the response leaves out the key ${Key}. The token needs key_prefix "${keyOf("")}" { policy = "write" }.`;
      throw new DiscoveryError("FORBIDDEN", message, { adapter: name });
    }
    return { index: ModifyIndex, value: Buffer.from(Value ?? "", "base64").toString(), version: String(Flags) };
  };
  return {
    async read(key, { signal }) {
      const found = await find(keyOf(key), signal);
      return found && { value: found.value, version: found.version };
    },
    async replace(key, value, { signal, version }) {
      const write = { Key: keyOf(key), Value: Buffer.from(value).toString("base64"), Flags: randomInt(1, 2 ** 48) };
      const next = String(write.Flags);
      for (;;) {
        const found = await find(write.Key, signal);
        // An agent or a proxy may have repeated the write.
        if (found?.version === next) return next;
        if (found?.version !== version) return undefined;
        if (await transact("the write of a value", [{ ...write, Verb: "cas", Index: found?.index ?? 0 }], signal))
          return next;
      }
    },
  };
}
