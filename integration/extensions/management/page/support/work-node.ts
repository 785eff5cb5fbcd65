export interface WorkOptions {
  /** The SQLite file of the backend, or the file of a static list. */
  readonly registry: { readonly database: string } | { readonly list: string };
  /** Whether the node is only a member, without actors and without a store. */
  readonly isIdle?: boolean;
  /** Whether unreachable members stay for two minutes, so that a test can look at a partition. */
  readonly isPatient?: boolean;
}

export interface WorkSetup extends WorkOptions {
  readonly host: string;
}

/** On this signal, the work of a node begins to fail. */
export const BREAK = "SIGUSR2";
