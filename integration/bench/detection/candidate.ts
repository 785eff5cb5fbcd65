/** `floor`: only connections. The others: a cluster with that preset of the failure detector. */
export type Kind = "floor" | "lan" | "local";

/** What a node reports about the others. */
export interface Observer {
  /** All members are up and reachable. */
  whole(): void;
  lost(port: number): void;
  downed(): void;
}
