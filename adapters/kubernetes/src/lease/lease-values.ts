import { randomUUID } from "node:crypto";
import type { ValuesDefinition, VersionedValue } from "@rollcall/core/lease";
import type { LeaseObjects } from "./lease-objects.js";
import { KEY, type LeaseObject } from "./lease-record.js";

const VALUE = "rollcall/value";
const VERSION = "rollcall/version";

/**
 * Keeps each value in the annotations of an object without a holder. The version is random: `resourceVersion` repeats
 * after a restore, and changes when another program adds a label. A write reads first, and so keeps such labels.
 */
export function valuesOn(objects: LeaseObjects, nameOf: (key: string) => string): ValuesDefinition {
  return {
    read: async (key, { signal }) => valueIn(await objects.read(nameOf(key), signal)),
    async replace(key, value, { signal, version }) {
      const name = nameOf(key);
      const next = randomUUID();
      for (;;) {
        const object = await objects.read(name, signal);
        const present = valueIn(object)?.version;
        // A write that is repeated after `Retry-After` may conflict with itself.
        if (present === next) return next;
        if (present !== version) return undefined;
        const annotations = { ...object?.metadata.annotations, [KEY]: key, [VALUE]: value, [VERSION]: next };
        if (await objects.write({ ...object, metadata: { ...object?.metadata, name, annotations } }, signal))
          return next;
      }
    },
  };
}

/** An object that an administrator has created in advance has no value. */
function valueIn(object: LeaseObject | undefined): VersionedValue | undefined {
  const { [VALUE]: value = "", [VERSION]: version } = object?.metadata.annotations ?? {};
  return version === undefined ? undefined : { value, version };
}
