import type { postgresStore } from "@rollcall/postgres";
import { type DatabaseAddress, SYSTEM } from "../shop.ts";

/** The collection with the locks of the shards. */
export const LOCKS = `${SYSTEM}/$/slots`;

/** A new server. It is observed through a connection that stays open, because the nodes can take all others. */
export interface Database extends DatabaseAddress, AsyncDisposable {
  readonly pid: number;
  /** The caller disposes the store. */
  openStore(): ReturnType<typeof postgresStore>;
  /** Does the work that a bulk load has left, which would otherwise fall into a measurement. */
  settle?(): Promise<unknown>;
  /** Without those of the observer. */
  connections(): Promise<number>;
  /** Since the start, for lack of connections. */
  refusedLogins(): Promise<number>;
  lockRows(): Promise<number>;
}
