import type { RejectionCode } from "../connections/handshake/handshake-message.js";
import type { Authentication } from "../connections/handshake/handshake-session.js";
import type { Credential } from "./credentials.js";

/** The refusals that an outdated access record can cause. */
const MAYBE_OUTDATED: ReadonlySet<RejectionCode> = new Set(["UNAUTHENTICATED", "UNVERIFIED", "WRONG_CLUSTER"]);

/** What follows a refusal: an attempt with the next credential, a read of the access record and a new start, or nothing. */
export type Retry = "next-credential" | "read-record" | "none";

/** The attempts of one dial. It tries each credential in turn, then reads the access record once, and tries each again. */
export class DialAttempts {
  readonly #tried = new Set<Authentication>();
  #hasNextCredential = false;
  #mayReadRecord: boolean;

  /** @param hasRecord whether the node has an access record in its database */
  constructor(hasRecord: boolean) {
    this.#mayReadRecord = hasRecord;
  }

  /** Whether another attempt can follow if the peer refuses the present one. */
  get hasFallback(): boolean {
    return this.#hasNextCredential || this.#mayReadRecord;
  }

  /** Begins an attempt. @param credentials at least one, in the order in which they are tried */
  begin(credentials: readonly Credential[]): Credential {
    const untried = credentials.filter(({ authentication }) => !this.#tried.has(authentication));
    const [credential = credentials[0] as Credential, next] = untried;
    this.#tried.add(credential.authentication);
    this.#hasNextCredential = next !== undefined;
    return credential;
  }

  /** The present attempt was refused. */
  refused(code: RejectionCode): Retry {
    if (code === "UNAUTHENTICATED" && this.#hasNextCredential) return "next-credential";
    if (!this.#mayReadRecord || !MAYBE_OUTDATED.has(code)) return "none";
    this.#mayReadRecord = false;
    this.#tried.clear();
    return "read-record";
  }
}
