import type { ActorServices } from "../../kernel/index.js";
import { nodeIdOf } from "./tenure-records.js";

const TOPIC = "$locks";
/** The longest wait for a response, in milliseconds. */
const RESPONSE_MS = 250;

/** The next owner of shards has loaded their locks, and has found the tenure of a member in them. */
export interface LockRequest {
  readonly tenure: string;
  readonly keys: readonly string[];
  /** How long that load has taken, in milliseconds. */
  readonly latencyMs: number;
}

type Message =
  | ({ readonly kind: "question"; readonly number: number } & LockRequest)
  | { readonly kind: "response"; readonly number: number; readonly keys: readonly string[] };

/**
 * Lets the next owner of a shard take its lock directly from the previous owner. Waiting until the store shows the
 * release would take several round trips. `one-writer.ts` says why this is safe.
 */
export class LockHandover {
  readonly #services: ActorServices;
  readonly #send: (to: string, message: Message) => boolean;
  readonly #open = new Map<number, { readonly holder: string; readonly end: (keys: readonly string[]) => void }>();
  #questions = 0;

  /** @param cede returns the keys of the locks that this node no longer uses */
  constructor(services: ActorServices, cede: (request: LockRequest) => readonly string[]) {
    this.#services = services;
    const giveUp = (nodeId?: string) => {
      for (const { end, holder } of this.#open.values()) if (nodeId === undefined || holder === nodeId) end([]);
    };
    const receive = (from: string, received: unknown) => {
      const message = received as Message;
      const { number } = message;
      if (message.kind === "question") this.#send(from, { kind: "response", number, keys: cede(message) });
      if (message.kind === "response") this.#open.get(number)?.end(message.keys);
    };
    // Older releases lack the topic.
    this.#send = services.connect(TOPIC, { receive, absent: giveUp, gone: giveUp });
    services.onStop(() => giveUp());
  }

  /** Resolves with the keys that the holder has ceded. Without a quick response there are none, and the store decides. */
  ask(request: LockRequest): Promise<readonly string[]> {
    const [holder, number] = [nodeIdOf(request.tenure), ++this.#questions];
    return new Promise((resolve) => {
      const end = (keys: readonly string[]) => {
        timer.cancel();
        this.#open.delete(number);
        resolve(keys);
      };
      const timer = this.#services.node.clock.schedule(RESPONSE_MS, () => end([]));
      this.#open.set(number, { holder, end });
      if (!this.#send(holder, { kind: "question", number, ...request })) end([]);
    });
  }
}
