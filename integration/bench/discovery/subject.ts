import type { Registry, RegistryServer } from "../../harness/registries/registry.ts";

/** The adapter and the bare client that the benchmark compares. */
export interface Subject {
  readonly registry: Registry;
  /** The adapter's options, with defaults where possible. */
  options(service: string, port: number): object;
  /** The interval between heartbeats of an announcement with these options, in milliseconds. */
  readonly heartbeatMs?: number;
  /** How many requests the server has received, where a proxy cannot count them. */
  requests?(server: RegistryServer): Promise<number>;
  /**
   * Watches one service with the mechanism's own client. Resolves when the watch is established.
   *
   * @param onChange receives the id of each instance that was put
   * @returns a function that ends the watch
   */
  watch(server: RegistryServer, service: string, onChange: (id: string) => void): Promise<() => Promise<void>>;
}

/** Loads the subject of a registry. @throws Error if there is no server, with the reason */
export type LoadSubject = () => Promise<Subject>;
