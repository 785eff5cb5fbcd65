import { defineDiscovery, listingChannel, type ServiceInstance } from "@rollcall/core";
import type { ConformanceHarness } from "../../src/index.js";
import type { BrokenAdapter } from "../support/broken-adapter.js";
import { encode, keyOf, type Registry } from "../support/registry.js";

async function read(registry: Registry): Promise<ServiceInstance[]> {
  return (await registry.read()).map((text) => JSON.parse(text));
}

function watching(
  more: { readonly checkMs?: number; readonly removesOnPurpose?: boolean } = {},
): BrokenAdapter["make"] {
  return ({ registry }) => {
    const lookup = () => read(registry);
    return defineDiscovery({
      name: "watching",
      ...more,
      lookup,
      async *subscribe({ signal }) {
        const changes = listingChannel(signal);
        signal.addEventListener("abort", registry.watch({ changed: () => changes.push([]), cut: changes.fail }));
        do yield await lookup();
        while (!(await changes.next()).done);
      },
      registration: () => ({
        renewMs: 5_000,
        register: (self) => registry.put(keyOf(self), encode(self)),
        unregister: (self) => registry.delete(keyOf(self)),
      }),
    });
  };
}

/** A change of the registry, with the number of records at the start of the watch, and of earlier changes. */
interface Change {
  readonly kind: "added" | "removed" | "updated";
  readonly atStart: number;
  readonly earlier: number;
}

/** An adapter with `changes`, whose watch reports only some changes. The polls of core find the others. */
function reporting(isReported: (change: Change) => boolean): BrokenAdapter["make"] {
  return ({ registry }) =>
    defineDiscovery({
      name: "reporting",
      lookup: () => read(registry),
      changes({ signal }) {
        const hints = listingChannel(signal);
        const atStart = registry.size;
        let [size, earlier] = [atStart, 0];
        const changed = () => {
          const kind = registry.size === size ? "updated" : registry.size > size ? "added" : "removed";
          size = registry.size;
          if (isReported({ kind, atStart, earlier: earlier++ })) hints.push([]);
        };
        signal.addEventListener("abort", registry.watch({ changed, cut: hints.fail }));
        hints.push([]);
        return hints;
      },
    });
}

/** A limit that lets the polls of core deliver every change. */
const PATIENT = { settleMs: 60_000 };

function missing(that: string, isMissed: (change: Change) => boolean, rejectedBy: string, says: RegExp): BrokenWatch {
  const make = reporting((change) => !isMissed(change));
  return { that, make, corrected: reporting(() => true), rejectedBy, says, harness: PATIENT };
}

const NEW_AND_REMOVED = "a watch reports each new and each removed instance";
const METADATA = "a watch reports each change of metadata";

export interface BrokenWatch extends BrokenAdapter {
  /** The adapter that follows the advice. */
  readonly corrected: BrokenAdapter["make"];
  readonly harness?: Partial<ConformanceHarness>;
}

export const watches: readonly BrokenWatch[] = [
  missing("sets its watch only once", ({ earlier }) => earlier > 0, NEW_AND_REMOVED, /set it again each time/),
  missing("does not watch for removals", ({ kind }) => kind === "removed", NEW_AND_REMOVED, /report removed records/),
  missing("watches only the names of records", ({ kind }) => kind === "updated", METADATA, /not only their names/),
  missing(
    "does not watch a service that does not exist yet",
    ({ atStart }) => atStart === 0,
    "a watch that began before the service existed reports its first instance",
    /watch for its creation/,
  ),
  {
    that: "has a watch that its harness denies",
    make: reporting(() => true),
    corrected: ({ registry }) => defineDiscovery({ name: "polling", pollMs: 30_000, lookup: () => read(registry) }),
    harness: { without: { quietWatch: "the plugin only polls" } },
    rejectedBy: "a discovery has no watch if the harness says that it only polls",
    says: /remove that entry, so that the suite tests the watch/,
  },
  {
    that: "never checks a quiet watch",
    make: watching({ checkMs: Infinity }),
    corrected: watching({ checkMs: 1_000 }),
    rejectedBy: "a subscription whose watch has frozen shows a change or fails",
    says: /write lookup beside subscribe/,
  },
  {
    that: "shows a withdrawal as a loss",
    make: watching(),
    corrected: watching({ removesOnPurpose: true }),
    rejectedBy: "a balancer does not doubt instances that were removed on purpose",
    says: /in place of a withdrawn instance/,
  },
  {
    that: "shows a loss as a withdrawal",
    make: watching({ removesOnPurpose: true }),
    corrected: watching(),
    rejectedBy: "a balancer doubts instances that the registry has lost",
    says: /was not doubted/,
  },
];
