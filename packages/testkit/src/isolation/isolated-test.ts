import type { ClusterSettings } from "@rollcall/cluster";
import { type InMemoryDiscovery, inMemoryDiscovery } from "@rollcall/core";
import type { Backend } from "@rollcall/core/backend";
import { inMemoryLease, LeaseStore } from "@rollcall/core/lease";
import { deleteRecordsOf, type Journal, journaled, newTestId } from "./test-records.js";

/** With the suffix, the name stays within the 64 characters of a system name. */
const KEPT_NAME_LENGTH = 36;

/**
 * The nodes and records of one test. Its registry is in memory, because a server keeps the cluster record and the
 * tokens of leases for good, and because a backend's `service` may be the same in all tests.
 */
export class IsolatedTest {
  readonly nodeEndings: (() => Promise<unknown>)[] = [];
  readonly #id = newTestId();
  readonly #leases = new LeaseStore();
  /** By the name that the program has given. */
  readonly #systems = new Map<string, { readonly system: string; readonly discovery: InMemoryDiscovery }>();
  /** The backends that this test has opened, each with a system that has used it. */
  readonly #journals = new Map<Backend, Journal & { readonly system: string }>();

  /** @returns the name of the system in this test */
  adapt(name: string, settings: ClusterSettings): string {
    const { discovery, system } = this.#systems.getOrInsertComputed(name, () => ({
      system: `${name.slice(0, KEPT_NAME_LENGTH)}.test-${this.#id}${this.#systems.size}`,
      discovery: inMemoryDiscovery(),
    }));
    Object.assign(settings.node, { host: "127.0.0.1", port: 0, bindHost: undefined, bindPort: undefined });
    settings.development ??= false;
    settings.announce = true;
    if (settings.discovery !== undefined) settings.discovery = discovery;
    if (settings.lease !== undefined) settings.lease = inMemoryLease({ store: this.#leases });
    // The start rejects any other value.
    if (typeof settings.backend?.open === "function") settings.backend = this.#isolated(settings.backend, discovery);
    return system;
  }

  async end(): Promise<void> {
    await Promise.all(this.nodeEndings.map((end) => end()));
    for (const [backend, journal] of this.#journals) {
      if (!journal.isWritten) continue;
      const open = backend.open({ system: journal.system });
      try {
        if (open.store !== undefined) await deleteRecordsOf(journal, open.store);
      } finally {
        await open[Symbol.asyncDispose]();
      }
    }
  }

  #journalOf(backend: Backend, system: string): Journal {
    const journal = this.#journals.getOrInsertComputed(backend, () => ({
      system,
      testId: this.#id,
      keys: [],
      isWritten: false,
    }));
    return journal;
  }

  #isolated(backend: Backend, discovery: InMemoryDiscovery): Backend {
    return {
      name: backend.name,
      open: (context) => {
        const real = backend.open(context);
        const lease = real.lease && inMemoryLease({ store: this.#leases });
        return {
          discovery,
          lease,
          store: real.store && journaled(this.#journalOf(backend, context.system), real.store),
          defaults: { isLocal: true },
          async [Symbol.asyncDispose]() {
            await Promise.all([lease?.[Symbol.asyncDispose](), real[Symbol.asyncDispose]()]);
          },
        };
      },
    };
  }
}
