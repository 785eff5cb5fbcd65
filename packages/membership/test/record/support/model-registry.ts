import type { ClusterRecord } from "../../../src/record/cluster-record.js";
import type { Agenda } from "./agenda.js";

/** The defaults of a backend's lease, in milliseconds. */
export const TTL_MS = 15_000;
export const TIMEOUT_MS = 3_000;

/** `silent`: requests time out. `refused`: requests fail at once. `read-only`: all but reads fail at once. */
export type RegistryLink = "up" | "silent" | "refused" | "read-only";

export interface RegistryUser {
  readonly registryLink: RegistryLink;
  /** Runs a callback as an input of the node, unless its process has ended. */
  after(delayMs: number, happen: () => void): void;
}

/** One value with compare-and-set, and the lease of the formation. */
export class ModelRegistry {
  record: ClusterRecord | undefined;
  version: string | undefined;
  /** From a request to its response. The request takes effect halfway. */
  latencyMs = 10;
  readonly #agenda: Agenda;
  #lease: { readonly owner: string; readonly token: number; readonly until: number } | undefined;
  #changes = 0;

  constructor(agenda: Agenda) {
    this.#agenda = agenda;
  }

  get leaseOwner(): string | undefined {
    return this.#lease !== undefined && this.#agenda.now < this.#lease.until ? this.#lease.owner : undefined;
  }

  /** A link that fails after the effect loses the response. */
  request<T>(
    user: RegistryUser,
    effect: () => T,
    respond: (result: T) => void,
    fail: () => void,
    isRead = false,
  ): void {
    const sentAt = this.#agenda.now;
    const works = () => user.registryLink === "up" || (isRead && user.registryLink === "read-only");
    const halfMs = this.latencyMs / 2;
    const failLater = () =>
      user.after(user.registryLink === "silent" ? sentAt + TIMEOUT_MS - this.#agenda.now : 1, fail);
    if (!works()) {
      failLater();
      return;
    }
    this.#agenda.after(halfMs, () => {
      if (!works()) return failLater();
      const result = effect();
      user.after(halfMs, () => (works() ? respond(result) : failLater()));
    });
  }

  /** @returns the new version, or undefined if `version` is not the current one */
  replace(record: ClusterRecord | undefined, version: string | undefined): string | undefined {
    if (version !== this.version) return undefined;
    this.record = record;
    this.version = record && String(++this.#changes);
    return this.version;
  }

  /** The same owner takes the lease over, and the earlier token is void. @returns the token */
  take(owner: string): number | undefined {
    if ((this.leaseOwner ?? owner) !== owner) return undefined;
    this.#lease = { owner, token: ++this.#changes, until: this.#agenda.now + TTL_MS };
    return this.#lease.token;
  }

  renew(token: number): boolean {
    if (this.#lease?.token !== token || this.leaseOwner === undefined) return false;
    this.#lease = { ...this.#lease, until: this.#agenda.now + TTL_MS };
    return true;
  }

  release(token: number): void {
    if (this.#lease?.token === token) this.#lease = undefined;
  }

  dropLease(): void {
    this.#lease = undefined;
  }
}
