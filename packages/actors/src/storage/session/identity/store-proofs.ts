import type { RecordId } from "@rollcall/core/store";
import type { StoreQueue } from "../../io/store-queue.js";
import type { IdentityProbes } from "./identity-probes.js";
import type { Tag } from "./store-offers.js";

/**
 * Whether another host has the same database as this node, or only a copy of it. `unknown` if another node has
 * overwritten the record with which that was tested.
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
   * The record into which this node has last written its id, until a proof uses it. A proof asks another host to read
   * that id, to show that both have the same database. Actors load only after that, so saving a write speeds up the
   * node's first calls.
   */
  #signed: RecordId | undefined;

  constructor(selfId: string, requests: StoreQueue, probes: IdentityProbes) {
    this.#selfId = selfId;
    this.#requests = requests;
    this.#probes = probes;
  }

  /**
   * Reads the identity of the store, and writes this node's id into a record. Another host that finds the id there has
   * the same database.
   */
  async sign(): Promise<RecordId> {
    const requests = this.#requests;
    this.#signed = await requests.ask((_, request) => requests.store.sign(request));
    return this.#signed;
  }

  /**
   * Finds out whether a host that gossips the database `tag` has the same database as this node, by asking whether it
   * can read the id that this node has written. Rejects if the host does not respond.
   */
  prove(tag: Tag, host: string, tenant: string): Promise<Verdict> {
    const proving = this.#proving.get(tag) ?? this.#ask(host, tenant).finally(() => this.#proving.delete(tag));
    this.#proving.set(tag, proving);
    return proving;
  }

  async #ask(host: string, tenant: string): Promise<Verdict> {
    const requests = this.#requests;
    const copy = this.#signed ?? (await this.sign());
    this.#signed = undefined;
    if ((await this.#probes.signerOf(host, tenant, copy)) === this.#selfId) return "same";
    // The host has not found this node's id. That shows a copy only if the id is still in this node's database, because
    // another node may have overwritten it.
    const signer = await requests.ask((_, request) => requests.store.signerOf(copy, request));
    return signer === this.#selfId ? "copy" : "unknown";
  }
}
