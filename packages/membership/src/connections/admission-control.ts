import type { AdmissionCandidate, AdmissionHook } from "../settings/membership-settings.js";
import type { Connection } from "../transport/transport.js";
import type { AssociationsContext } from "./associations-context.js";
import type { Accept, Offer, Reject } from "./handshake/handshake-message.js";
import { reject } from "./handshake/offer-checks.js";

/** Maximum length of a reason, in characters. */
const MAX_REASON = 200;

/**
 * Calls the admission hook for nodes that are not members, with a time limit and a maximum number of pending calls.
 *
 * Both nodes of a new connection call their hook before they exchange data. If both dial at the same time, a hook can
 * be called twice. A refused node tries again every 30 s while the address is listed, and the hook is called again.
 */
export class AdmissionControl {
  readonly #own: AssociationsContext;
  #open = 0;

  constructor(own: AssociationsContext) {
    this.#own = own;
  }

  /**
   * Passes the result of `check` to `settle`, or the refusal of the hook. The hook is called after the check, and not
   * for members, which the cluster has already admitted. The state may change during the call, so the check is repeated.
   *
   * @returns a function that cancels the call of the hook; undefined if there is none
   */
  decide<Passed>(
    candidate: AdmissionCandidate,
    check: () => Passed | Reject,
    settle: (result: Passed | Reject) => void,
  ): (() => void) | undefined {
    const { admission, clock, options, view } = this.#own;
    const { admissionTimeoutMs, maxHandshakes } = options;
    const result = check();
    const isRefused = (result as Partial<Reject> | undefined)?.kind === "reject";
    if (isRefused || admission === undefined || view.member(candidate.node.id) !== undefined) {
      settle(result);
      return undefined;
    }
    if (this.#open >= maxHandshakes) {
      settle(refuse(`${view.self} already waits for ${maxHandshakes} responses of its admission hook`));
      return undefined;
    }
    const aborting = new AbortController();
    void this.#call(admission, candidate, aborting.signal).then((refusal) => {
      if (aborting.signal.aborted) return;
      timer.cancel();
      settle(refusal ?? check());
    });
    const timer = clock.schedule(admissionTimeoutMs, () => {
      this.#warn(candidate, undefined, `settings.admission has not responded within ${admissionTimeoutMs} ms`);
      aborting.abort();
      settle(refuse(`${view.self} has not decided within ${admissionTimeoutMs} ms`));
    });
    return () => {
      timer.cancel();
      aborting.abort();
    };
  }

  async #call(hook: AdmissionHook, candidate: AdmissionCandidate, signal: AbortSignal): Promise<Reject | undefined> {
    const { self } = this.#own.view;
    this.#open++;
    try {
      const decision: unknown = await hook(candidate, { signal });
      if (decision === true) return undefined;
      if (decision === false) return refuse(`${self} does not admit ${candidate.node}`);
      if (typeof decision === "string") {
        const reason = decision.replace(/\p{Cc}+/gu, " ").slice(0, MAX_REASON);
        return refuse(`${self} does not admit ${candidate.node}: ${reason}`);
      }
      this.#warn(candidate, undefined, "settings.admission returned neither true nor a reason");
    } catch (error) {
      if (!signal.aborted) this.#warn(candidate, error, "settings.admission failed");
    } finally {
      this.#open--;
    }
    // The peer must not see details of the error.
    return refuse(`${self} could not decide; see its log`);
  }

  #warn({ node, remote }: AdmissionCandidate, err: unknown, message: string): void {
    this.#own.logger.warn({ node: node.toString(), remote, err }, message);
  }
}

function refuse(reason: string): Reject {
  return reject("NOT_ADMITTED", reason);
}

/** The peer of a connection as it identifies itself in the handshake. */
export function candidate(
  { from, metadata = {} }: Offer | Accept,
  { remote, peerCertificate }: Connection,
  dialledBy: AdmissionCandidate["dialledBy"],
): AdmissionCandidate {
  return { node: from, metadata, remote, certificate: peerCertificate, dialledBy };
}
