import type { ActorServices } from "../../kernel/index.js";

const TOPIC = "$suspected-alarms";
/**
 * The most keys whose alarms may be crashing their process that a node remembers for `rollcall explain`. The oldest is
 * forgotten first.
 */
const REMEMBERED = 100;

/**
 * The message that the alarm of a key may be crashing its process. The members remember it for `forMs` milliseconds.
 * `forMs` is 0 if the suspicion has ended.
 */
interface Suspicion {
  readonly type: string;
  readonly key: string;
  readonly interruptions: number;
  readonly forMs: number;
}

/**
 * Tracks the alarms whose handlers may be crashing their process, so that `rollcall explain` can name their keys. From
 * the second interruption on, the owner tells all members before each attempt, because it may not survive to report the
 * alarm, and the next owner loads the alarm only for the next attempt.
 */
export class SuspectedAlarms {
  readonly #services: ActorServices;
  readonly #send: (nodeId: string, suspicion: Suspicion) => void;
  readonly #known = new Map<string, Suspicion & { readonly until: number }>();

  constructor(services: ActorServices) {
    this.#services = services;
    this.#send = services.connect(TOPIC, { receive: (_, suspicion) => this.#note(suspicion as Suspicion) });
  }

  tell(suspicion: Suspicion): void {
    const { members, self, standing } = this.#services.node;
    this.#note(suspicion);
    for (const { node } of members()) {
      if (node.id !== self.id && standing(node.id) === "member") this.#send(node.id, suspicion);
    }
  }

  /**
   * Tells all members that the alarm of a key is no longer suspected of crashing its process.
   *
   * @param always whether to tell them even if this node knows no such suspicion. This node may have started after the
   *   suspicion was sent
   */
  clear(type: string, key: string, always = false): void {
    const isKnown = this.#known.size > 0 && this.#known.has(`${type} ${key}`);
    if (isKnown || always) this.tell({ type, key, interruptions: 0, forMs: 0 });
  }

  of(type: string): { key: string; interruptions: number }[] {
    const now = this.#services.node.clock.now();
    const own = [...this.#known.values()].filter((each) => each.type === type && each.until > now);
    return own.map(({ interruptions, key }) => ({ key, interruptions }));
  }

  #note(suspicion: Suspicion): void {
    const id = `${suspicion.type} ${suspicion.key}`;
    this.#known.delete(id);
    if (suspicion.forMs > 0)
      this.#known.set(id, { ...suspicion, until: this.#services.node.clock.now() + suspicion.forMs });
    if (this.#known.size > REMEMBERED) this.#known.delete(this.#known.keys().next().value as string);
  }
}
