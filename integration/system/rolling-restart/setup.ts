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

/** What a process of the service for payments is told. */
export interface PaymentsSetup extends Pick<ServiceSetup, "http" | "management"> {
  /** The file of SQLite. Undefined for the stateless service. */
  readonly path: string | undefined;
  readonly version: string | undefined;
  readonly isBroken: boolean;
}
