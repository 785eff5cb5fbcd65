import { type Authentication, noAuthentication } from "../connections/handshake/handshake-session.js";
import { secretAuthentication } from "../connections/handshake/secret-session.js";

/**
 * What admits a peer. `former` is an earlier generated secret, which only members may still use. With `certificate` and
 * `nothing`, the handshake is not sealed.
 */
export type Proof = "secret" | "generated" | "former" | "certificate" | "nothing";

/** One way to shake hands. */
export interface Credential {
  readonly proof: Proof;
  readonly authentication: Authentication;
}

/** What the settings of a node say about who may join. */
export interface AccessRules {
  /** The node proves the first, and accepts all. */
  readonly secrets: readonly (string | Uint8Array)[];
  /** The whole value of `ROLLCALL_SECRET`, if it is not the first secret. A peer may have it as `settings.secret`. */
  readonly verbatim: string | undefined;
  readonly isSecretRequired: boolean;
  readonly isTlsMutual: boolean;
  /** Whether a peer without the program's secret or a certificate needs the generated secret. */
  readonly isGenerated: boolean;
}

export const NOTHING: Credential = { proof: "nothing", authentication: noAuthentication };
const CERTIFICATE: Credential = { proof: "certificate", authentication: noAuthentication };

/** The ways in which a node can shake hands. */
export class Credentials {
  readonly #rules: AccessRules;
  readonly #nonce: () => Uint8Array;
  readonly #own: readonly Credential[];
  /** Kept, because each authentication remembers the nonces that it has seen. */
  #generated = new Map<string, Authentication>();

  constructor(rules: AccessRules, nonce: () => Uint8Array) {
    const { secrets, verbatim } = rules;
    this.#rules = rules;
    this.#nonce = nonce;
    this.#own = [secrets, verbatim ?? ""]
      .filter(({ length }) => length > 0)
      .map((secret) => ({ proof: "secret", authentication: secretAuthentication(secret, nonce) }));
  }

  /**
   * Those that fit a connection, strongest first. The caller decides which peers may use the weak ones.
   *
   * @param generated the generated secrets, newest first
   */
  on(isTls: boolean, generated: readonly string[]): readonly Credential[] {
    if (this.#rules.isSecretRequired) return this.#own;
    if (isTls && this.#rules.isTlsMutual) return [...this.#own, CERTIFICATE];
    this.#generated = new Map(
      generated.map((secret) => [secret, this.#generated.get(secret) ?? secretAuthentication(secret, this.#nonce)]),
    );
    const fromDatabase = [...this.#generated.values()].map(
      (authentication, age): Credential => ({ proof: age === 0 ? "generated" : "former", authentication }),
    );
    return [...this.#own, ...fromDatabase, NOTHING];
  }
}
