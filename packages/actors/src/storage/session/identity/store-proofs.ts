import type { RecordId } from "@rollcall/core/store";
import type { StoreQueue } from "../../io/store-queue.js";
import type { IdentityProbes } from "./identity-probes.js";
import type { Tag } from "./store-offers.js";

/** How the store of another host relates to that of this node. */
type Verdict = "same" | "copy" | "unknown";

/** Proves that another host has the same database. All types of a store share the requests that are in flight. */
export class StoreProofs {
  readonly #selfId: string;
  readonly #requests: StoreQueue;
  readonly #probes: IdentityProbes;
  readonly #proving = new Map<Tag, Promise<Verdict>>();
  /** The copy that this node has signed last, until a proof uses it. The first calls of a node wait for that proof. */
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

  /** Asks a host with this tag whether it reads the signature of this node. Rejects without a response. */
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
