/** The token that the page on {@link PROTECTED_PORT} asks for. */
export const TOKEN = "a-token-for-this-test";
export const PROTECTED_PORT = 7734;

export interface NodeSetup {
  readonly host: string;
  readonly contacts: readonly string[];
  readonly secret: string;
}

export interface BackendSetup {
  /** Of PostgreSQL, MySQL or MongoDB. */
  readonly url: string;
  /** Whether the node begins a run of a job, which does not end. */
  readonly hasJob?: boolean;
  readonly httpPort: number;
}
