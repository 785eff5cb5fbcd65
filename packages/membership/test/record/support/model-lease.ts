import type { LeaseStanding, LeaseState } from "../../../src/lease/kept-lease.js";
import type { Agenda } from "./agenda.js";
import { type ModelRegistry, type RegistryUser, TTL_MS } from "./model-registry.js";

const RENEW_MS = TTL_MS / 3;
const HELD_MS = 0.8 * TTL_MS;

export interface ModelLeaseContext {
  readonly agenda: Agenda;
  readonly registry: ModelRegistry;
  readonly user: RegistryUser;
  /** The name of the node in the registry. */
  readonly owner: string;
}

/** What `KeptLease` and `RenewedLease` do with the lease of the formation, without promises and without jitter. */
export class ModelLease {
  readonly lease = { name: "registry", ttlMs: TTL_MS };
  standing: LeaseStanding = { state: "unused", problem: undefined };
  refusedAs: string | undefined;
  readonly #context: ModelLeaseContext;
  #owner: string;
  #held: { readonly owner: string; readonly token: number; renewedAt: number } | undefined;
  /** Identifies the current attempt to take the lease, or the pause before the next one. */
  #attempt = 0;
  #failures = 0;

  constructor(context: ModelLeaseContext) {
    this.#context = context;
    this.#owner = context.owner;
  }

  get heldAs(): string | undefined {
    return this.#held?.owner;
  }

  want(isWanted: boolean): void {
    if (isWanted === (this.standing.state !== "unused")) return;
    this.#attempt++;
    this.#failures = 0;
    if (this.#held !== undefined) this.#release(this.#held.token);
    this.#held = undefined;
    this.#become(isWanted ? "asking" : "unused");
    if (isWanted) this.#take();
  }

  actAs(owner = this.#context.owner): void {
    if (owner === this.#owner) return;
    this.#owner = owner;
    if (this.#held === undefined) this.retake();
  }

  /** The request waits for the other outputs of the same step, which may give the lease up. */
  retake(): void {
    const attempt = this.#attempt;
    this.#context.user.after(0, () => {
      if (attempt === this.#attempt && this.standing.state !== "unused") this.#take();
    });
  }

  #take(): void {
    const { agenda, registry, user } = this.#context;
    const attempt = ++this.#attempt;
    const owner = this.heldAs ?? this.#owner;
    const sentAt = agenda.now;
    const miss = (state: LeaseState) => {
      if (attempt !== this.#attempt || this.#held !== undefined) return;
      if (state === "refused") this.refusedAs = owner;
      this.#retry(state);
    };
    const respond = (token: number | undefined) => {
      if (token === undefined) return miss("refused");
      if (attempt !== this.#attempt) return this.#release(token);
      this.#held = { owner, token, renewedAt: sentAt };
      this.#failures = 0;
      this.#become("held");
      this.#renewed(token, sentAt);
    };
    registry.request(
      user,
      () => registry.take(owner),
      respond,
      () => miss("failed"),
    );
  }

  #retry(state: LeaseState): void {
    const attempt = ++this.#attempt;
    this.#held = undefined;
    this.#become(state);
    this.#context.user.after(Math.min(200 * 2 ** this.#failures++, TTL_MS / 10), () => {
      if (attempt === this.#attempt) this.#take();
    });
  }

  #renewed(token: number, sentAt: number): void {
    const { agenda, user } = this.#context;
    const held = this.#held;
    if (held?.token !== token) return;
    held.renewedAt = sentAt;
    user.after(sentAt + RENEW_MS - agenda.now, () => this.#renew(token, 0));
    user.after(sentAt + HELD_MS - agenda.now, () => {
      if (this.#held === held && held.renewedAt === sentAt) this.#retry("asking");
    });
  }

  #renew(token: number, failures: number): void {
    const { agenda, registry, user } = this.#context;
    if (this.#held?.token !== token) return;
    const sentAt = agenda.now;
    const respond = (isHeld: boolean) => {
      if (isHeld) this.#renewed(token, sentAt);
      else if (this.#held?.token === token) this.#retry("asking");
    };
    const pauseMs = Math.min((RENEW_MS / 20) * 2 ** failures, RENEW_MS / 4);
    const fail = () => user.after(pauseMs, () => this.#renew(token, failures + 1));
    registry.request(user, () => registry.renew(token), respond, fail);
  }

  #release(token: number): void {
    const { registry, user } = this.#context;
    const ignore = () => {};
    registry.request(user, () => registry.release(token), ignore, ignore);
  }

  #become(state: LeaseState): void {
    this.standing = { state, problem: state === "failed" ? "no response" : undefined };
  }
}
