import { randomUUID } from "node:crypto";
import { DiscoveryError } from "@rollcall/core";
import type { ValuesDefinition } from "@rollcall/core/lease";
import type { SharedConnection } from "./shared-connection.js";

/** Keeps each value in a key, after a random version and a space. Revisions would repeat after a restore. */
export function valuesOn(name: string, connection: SharedConnection, keyOf: (key: string) => string): ValuesDefinition {
  return {
    async read(key, { signal }) {
      const found = await connection.ask(signal, (etcd) => etcd.get(keyOf(key)));
      if (!found) return undefined;
      const [, version, value = ""] = /^(\S+) (.*)$/s.exec(found.value) ?? [];
      if (version) return { value, version };
      const message = `${name}: the key ${keyOf(key)} has no version, so another program has written it. Delete it.`;
      throw new DiscoveryError("INVALID_RESPONSE", message, { adapter: name });
    },
    async replace(key, value, { signal, version }) {
      const next = randomUUID();
      // etcd cannot compare prefixes. "!" is the character after the space.
      const between = version === undefined ? undefined : ([version, `${version}!`] as const);
      const swap = { key: keyOf(key), value: `${next} ${value}`, between };
      const { hasSucceeded, read } = await connection.ask(signal, (etcd) => etcd.swap(swap));
      // A request that is repeated after a lost response finds its own write.
      return hasSucceeded || read?.value === swap.value ? next : undefined;
    },
  };
}
