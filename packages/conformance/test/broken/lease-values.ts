import type { ValuesDefinition } from "@rollcall/core/lease";
import type { Defect, Registry } from "../support/store-lease.js";
import type { BrokenLease } from "./leases.js";

const changing = (change: (correct: ValuesDefinition, registry: Registry) => Partial<ValuesDefinition>): Defect => ({
  definition(definition, registry) {
    const correct = definition.values as ValuesDefinition;
    return { values: { ...correct, ...change(correct, registry) } };
  },
});

const storing = (change: (value: string) => string) =>
  changing(({ replace }) => ({ replace: (key, value, request) => replace(key, change(value), request) }));

const versioning = (versionOf: (value: string, last: string | undefined) => string) =>
  changing((_, { store }) => ({
    async replace(key, value, { version: last }) {
      if (store.values.get(key)?.version !== last) return undefined;
      const version = versionOf(value, last);
      store.values.set(key, { value, version });
      return version;
    },
  }));

const comparingFirst = changing(({ read }, { store }) => ({
  async replace(key, value, request) {
    if (store.values.get(key)?.version !== request.version) return undefined;
    await read(key, request);
    return store.replace(key, value, store.values.get(key)?.version);
  },
}));

const hidingErrors = changing(({ replace }) => ({
  replace: (...request) => replace(...request).catch(() => undefined),
}));

export const leaseValues: readonly BrokenLease[] = [
  {
    that: "caches a value",
    ...changing(({ read }) => {
      let cached: ReturnType<typeof read> | undefined;
      return { read: (...request) => (cached ??= read(...request)) };
    }),
    rejectedBy: "another node reads each write as soon as it is confirmed",
    says: /without a cache/,
  },
  {
    that: "derives the version from the value",
    ...versioning((value) => value),
    rejectedBy: "a write with an earlier version has no effect, even if the value is the same",
    says: /needs a new version/,
  },
  {
    that: "creates a value in two steps",
    ...comparingFirst,
    rejectedBy: "of nodes that create a value at once, one succeeds",
    says: /8 of 8 writes/,
  },
  {
    that: "replaces a value in two steps",
    ...comparingFirst,
    rejectedBy: "of nodes that replace a value at once, one succeeds",
    says: /8 of 8 writes/,
  },
  {
    that: "compares the version before it sends a write",
    ...comparingFirst,
    rejectedBy: "a delayed write does not overwrite a later one",
    says: /the registry has to compare/,
  },
  {
    that: "reads a value without regard to the case of its key",
    ...changing(({ read }) => ({ read: (key, request) => read(key.toLowerCase(), request) })),
    rejectedBy: "each key has a value of its own",
    says: /another key/,
  },
  {
    that: "keeps values in Latin-1",
    ...storing((value) => Buffer.from(value, "latin1").toString("latin1")),
    rejectedBy: "a value keeps Japanese, quotes and white space, and may be empty",
    says: /as it is/,
  },
  {
    that: "truncates a long value",
    ...storing((value) => value.slice(0, 65_535)),
    rejectedBy: "the largest value is kept, and a shorter one replaces all of it",
    says: /keep up to 200000/,
  },
  {
    that: "deletes its values when it is disposed",
    definition: (_, { store }) => ({ dispose: async () => store.values.clear() }),
    rejectedBy: "a value outlives ttlMs and the lease that has written it",
    says: /has no holder/,
  },
  {
    that: "lets values expire",
    definition({ ttlMs }, { store }) {
      setTimeout(() => store.values.clear(), ttlMs);
      return {};
    },
    rejectedBy: "a value outlives ttlMs and the lease that has written it",
    says: /never expires/,
  },
  {
    that: "loses its values in a restart",
    restart: ({ store }) => store.values.clear(),
    rejectedBy: "a value and its version survive a restart of the registry",
    says: /durable/,
  },
  {
    that: "counts the versions of each key",
    ...versioning((_, last = "0") => String(Number(last) + 1)),
    rejectedBy: "the version of a deleted value is never valid again",
    says: /random versions/,
  },
  {
    that: "takes an outage for a missing value",
    ...changing(({ read }) => ({ read: (...request) => read(...request).catch(() => undefined) })),
    rejectedBy: "an outage is an error, not a missing value or a conflict, and reads work after it",
    says: /read in an outage resolved/,
  },
  {
    that: "takes an outage for a conflict",
    ...hidingErrors,
    rejectedBy: "an outage is an error, not a missing value or a conflict, and reads work after it",
    says: /replace in an outage resolved/,
  },
  {
    that: "does not read again after an error",
    ...changing(({ read }) => {
      let last: ReturnType<typeof read> = Promise.resolve(undefined);
      return { read: (...request) => (last = last.then(() => read(...request))) };
    }),
    rejectedBy: "an outage is an error, not a missing value or a conflict, and reads work after it",
    says: /without a backoff/,
  },
  {
    that: "takes missing rights for a conflict",
    ...hidingErrors,
    rejectedBy: "a write of a value without the rights says so",
    says: /resolved instead of failing/,
  },
];
