import type { RecordId } from "@rollcall/core/store";
import type { StoreQueue } from "../../io/store-queue.js";
import type { IdentityProbes } from "./identity-probes.js";
import type { Tag } from "./store-offers.js";

/**
 * Whether another host has the same database as this node, or only a copy of it. `unknown` if the proof was disturbed.
 */
type Verdict = "same" | "copy" | "unknown";

/**
 * Tells whether another host uses the same database as this node, or only a copy of it.
 *
 * A restored backup has the same identity as its original, so comparing identities is not enough. This node writes its
 * own id (its signature) into the database, and asks the other host to read it:
 *
 * - The host reads this node's id: the database is the same.
 * - The host reads something else, and the id is still here: the host has a copy.
 * - Another node has overwritten the id in the meantime: the result is unknown.
 *
 * All entity types of a store share a proof that is in progress.
 */
export class StoreProofs {
  readonly #selfId: string;
  readonly #requests: StoreQueue;
  readonly #probes: IdentityProbes;
  readonly #proving = new Map<Tag, Promise<Verdict>>();
  /**
   * The copy of the identity record that this node has signed last, until a proof uses it. Using it saves the proof a
   * write, and the first calls of a node wait for that proof.
   */
  #signed: RecordId | undefined;

  constructor(selfId: string, requests: StoreQueue, probes: IdentityProbes) {
    this.#selfId = selfId;
    this.#requests = requests;
    this.#probes = probes;
  }

  /** Reads the identity of the store, and writes the id of this node into a copy of it. */
  async sign(): Promise<RecordId> {
    const requests = this.#requests;
    this.#signed = await requests.ask((_, request) => requests.store.sign(request));
    return this.#signed;
  }

  /**
   * Finds out whether a host that offers the database `tag` has the same database as this node, by asking whether it
   * reads this node's signature. Rejects if the host does not respond.
   */
  prove(tag: Tag, host: string, owner: string): Promise<Verdict> {
    const proving = this.#proving.get(tag) ?? this.#ask(host, owner).finally(() => this.#proving.delete(tag));
    this.#proving.set(tag, proving);
    return proving;
  }

  async #ask(host: string, owner: string): Promise<Verdict> {
    const requests = this.#requests;
    const copy = this.#signed ?? (await this.sign());
    this.#signed = undefined;
    if ((await this.#probes.signerOf(host, owner, copy)) === this.#selfId) return "same";
    // Count the store as a copy only if the signature is still there: another node may have overwritten it.
    const signer = await requests.ask((_, request) => requests.store.signerOf(copy, request));
    return signer === this.#selfId ? "copy" : "unknown";
  }
}
