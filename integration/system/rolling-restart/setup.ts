/** What a process of the service is told. */
export interface ServiceSetup {
  /** The port of the node. */
  readonly port: number;
  /** The port of the application. */
  readonly http: number;
  readonly management: number;
  /** The addresses of all nodes. */
  readonly contacts: readonly string[];
  /** The time between SIGTERM and SIGKILL. */
  readonly graceMs: number;
}
