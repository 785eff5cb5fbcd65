import type { Timer } from "@rollcall/core";
import type { Term } from "./term.js";

/** A type of entities, a singleton or a job with a store, on one node. */
export interface Tenant {
  /** Its collection without the system: `cart`, `singleton/billing` or `job/report`. */
  readonly name: string;
  /** What waits for a slot: a call, a singleton or a job that starts by itself, or only alarms. */
  demand(slot: number): "call" | "start" | "alarm";
  /** The term under which the slot was held has ended. Its actors can send nothing any more. */
  lost(slot: number): void;
  /** Another cluster gets the slot when its actors have stopped. @param isUrgent whether they have had their time */
  vacate(slot: number, isUrgent: boolean): void;
  /** This node ceases or begins again to host it, because only other hosts reach the store. */
  standAside(isAside: boolean): void;
}

/** A node of another cluster holds the slot, and goes on renewing its tenure. */
export class KeptElsewhere extends Error {}

/** Actors that wait for a slot. */
export interface Wish {
  readonly promise: Promise<Term>;
  readonly resolve: (term: Term) => void;
  readonly reject: (error: unknown) => void;
  readonly since: number;
  attempts: number;
  /** The node that had the slot at the last attempt. */
  holder?: string | undefined;
}

/** What this node has, or wants, of one slot. */
export class SlotHold {
  tenant: Tenant;
  readonly slot: number;
  readonly key: string;
  /** Number of actors that run or load, and since when there are none. */
  users = 0;
  unusedSince = 0;
  /** Set while the record names this node, and actors may load. */
  term: Term | undefined;
  /** Whether the record may name the present term, and its version if this node has written it last. */
  mayBeStored = false;
  version: number | undefined;
  /** Whether it is given back as soon as no actor uses it. */
  isUnwanted = false;
  wish: Wish | undefined;
  /** When its record is due to be read or written. */
  dueAt = Infinity;
  /** When this node last asked another cluster for it. */
  askedAt = -Infinity;
  /** Set while its actors stop for another cluster. */
  vacating: Timer | undefined;
  /** Why no actor can load, and until when. */
  refusal: { readonly error: Error; readonly until: number } | undefined;

  constructor(key: string, tenant: Tenant, slot: number) {
    this.tenant = tenant;
    this.slot = slot;
    this.key = key;
  }

  /** Whether its record has to be removed now. */
  get isReturning(): boolean {
    return this.isUnwanted && this.users === 0 && this.mayBeStored;
  }
}
