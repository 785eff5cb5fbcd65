import type { Store, StoreRequest } from "@rollcall/core/store";
import type { IdentifiedStore } from "./identified-store.js";

/** The requests of one node to one store. */
export interface StoreRequests {
  readonly name: string;
  /** The error of the last request, until one succeeds. */
  readonly problem: string | undefined;
  readonly canPeek: boolean;
  readonly store: IdentifiedStore;
  /** Aborts when the system stops. */
  readonly stopped: AbortSignal;
  ask<Result>(request: (store: Store, request: StoreRequest) => Promise<Result>): Promise<Result>;
}
