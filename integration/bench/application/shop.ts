/** What the nodes, the client and the stored data of the application have in common. Accounts are numbered from 0. */

export const SYSTEM = "shop";
export const TYPES = 30;
export const SIDES = ["stateless", "effect", "rollcall"] as const;
export const DATABASES = ["postgres", "mysql", "mongodb"] as const;
/** Ends each response, so that the client needs no HTTP parser. */
export const END = "$";
/** The time that a load balancer gets to withdraw a process. */
export const DRAIN_MS = 3_000;

export type Side = (typeof SIDES)[number];
export type DatabaseKind = (typeof DATABASES)[number];
/** `addOnce` has an idempotency key. The sides without Rollcall have only `read` and `add`. */
export type Action = "read" | "add" | "addOnce" | "post" | "remind";

export interface DatabaseAddress {
  readonly kind: DatabaseKind;
  readonly url: string;
}

const ABOUT = "x".repeat(100);

export const typeOf = (account: number) => `type${account % TYPES}`;
export const keyOf = (account: number) => `customer-${account}`;
export const profileAt = (at: number) => ({ at, about: ABOUT });
