import type { RecordId } from "@rollcall/core/store";
import type { UniqueNode } from "@rollcall/membership/internal";
import { isLiving } from "@rollcall/membership/internal";
import type { ActorServices } from "../../../kernel/index.js";
import { originalOf } from "../../io/identity/identity-record.js";
import type { StoreQueue } from "../../io/store-queue.js";

const TOPIC = "$stores";
/**
 * How long a node waits for another host to say which node id it reads in its store, in milliseconds. The response
 * shows whether both have the same database.
 */
const RESPONSE_MS = 5_000;

type Message =
  | { readonly kind: "question"; readonly number: number; readonly tenant: string; readonly key: string }
  | { readonly kind: "response"; readonly number: number; readonly signer: string };

/**
 * Asks other hosts whether they can read the id (signature) that this node has written into its store, and responds to
 * their questions. `StoreProofs` uses the responses to tell the same database from a copy of it.
 */
export class IdentityProbes {
  readonly #services: ActorServices;
  readonly #storeOf: (tenant: string) => StoreQueue | undefined;
  readonly #open = new Map<number, { readonly host: string; readonly end: (signer: string | undefined) => void }>();
  #questions = 0;

  constructor(services: ActorServices, storeOf: (tenant: string) => StoreQueue | undefined) {
    this.#services = services;
    this.#storeOf = storeOf;
    // Respond also to a peer that is no member here yet. `connect` would drop its question, and its first loads would
    // wait for the timeout. That happens when many nodes start together.
    services.onMessage(TOPIC, (from, message) => this.#receive(from, message as Message));
    services.onChange((change) => {
      if (change.kind !== "membership" || isLiving(change.member)) return;
      for (const { end, host } of this.#open.values()) if (host === change.member.node.id) end(undefined);
    });
    services.onStop(() => {
      for (const { end } of this.#open.values()) end(undefined);
    });
  }

  /**
   * Asks another host to read, in its own store, a record into which this node has written its id. Resolves with the
   * node id that the host finds there, which shows whether both have the same database. Rejects if the host does not
   * respond.
   */
  signerOf(host: string, tenant: string, { key }: RecordId): Promise<string> {
    const number = ++this.#questions;
    return new Promise((resolve, reject) => {
      const end = (signer: string | undefined) => {
        timer.cancel();
        this.#open.delete(number);
        if (signer === undefined) reject(new Error(`${host} has not responded`));
        else resolve(signer);
      };
      const timer = this.#services.node.clock.schedule(RESPONSE_MS, () => end(undefined));
      this.#open.set(number, { host, end });
      if (!this.#send(this.#services.node.member(host)?.node, { kind: "question", number, tenant, key }))
        end(undefined);
    });
  }

  #send(to: UniqueNode | undefined, message: Message): boolean {
    return to !== undefined && this.#services.send(to, TOPIC, message);
  }

  #receive(from: UniqueNode, message: Message): void {
    const { number } = message;
    if (message.kind === "response") this.#open.get(number)?.end(message.signer);
    if (message.kind !== "question") return;
    const requests = this.#storeOf(message.tenant);
    const copy = { ...originalOf(this.#services.node.self.system), key: message.key };
    requests
      ?.ask((_, request) => requests.store.signerOf(copy, request))
      .then(
        (signer = "") => this.#send(from, { kind: "response", number, signer }),
        // `StoreQueue` has logged and counted the error.
        () => {},
      );
  }
}
