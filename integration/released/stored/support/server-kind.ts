import type { Cleanup } from "../../../harness/cleanup.ts";

/** The room of one fixture on a server: an empty database, namespace or prefix. */
export interface Place {
  /** The options with which an adapter gets there. */
  readonly options: Readonly<Record<string, string>>;
  dump(): Promise<string>;
  load(dump: string): Promise<unknown>;
  /**
   * Moves the expiry times of a service, where a dump has them by the real clock: its instances stay listed, and its
   * leases end.
   */
  moveExpiry?(service: string): Promise<unknown>;
}

/** Starts a server. @returns a function that opens a place for each name */
export type StartServer = (onEnd: Cleanup) => Promise<(name: string) => Promise<Place>>;

/** A database or a registry. */
export interface ServerKind {
  /** The name of the package, and of the folder of its fixtures. */
  readonly adapter: string;
  readonly dumpFile: string;
  /** Undefined if the server is not available. */
  find(): Promise<StartServer | undefined>;
}
