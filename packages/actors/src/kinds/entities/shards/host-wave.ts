import { Waits } from "@rollcall/membership/internal";
import type { ActorServices } from "../../../kernel/index.js";

/** A node advertises this key while it hosts a type, and has not offered to own its shards yet. */
const ARRIVING_KEY = "$arriving";
/** How long hosts wait for the next member of a wave, and for the whole wave. In milliseconds. */
const STEP_MS = 10_000;
const LONGEST_WAVE_MS = 30_000;

/**
 * Lets hosts that start together learn of each other before they claim their shares. Otherwise each host would claim
 * shards that it loses to the next one, and the competing claims would split the sets of all types into single shards.
 * No call waits for a wave, because a shard with a call is claimed at once.
 */
export class HostWave {
  /** Resolves when the present wave is over. */
  pending: Promise<void> | undefined;
  readonly #services: ActorServices;
  readonly #waits: Waits;
  readonly #arriving = new Set<string>();
  #endTag: (() => void) | undefined;
  /** Ends the wave, because the alarms and workers of that member need a new owner. */
  #hasLostMember = false;

  constructor(services: ActorServices) {
    this.#services = services;
    this.#waits = new Waits(services.node.clock);
    services.onChange((change) => {
      this.#hasLostMember ||= change.kind === "membership" && change.from === "up";
      this.#waits.check();
    });
    services.onAdvertised(ARRIVING_KEY, () => this.#waits.check());
    services.onStop(() => this.#waits.end());
  }

  get isCalm(): boolean {
    return this.#arriving.size === 0 && this.pending === undefined;
  }

  /** Asks the other new hosts to wait for this node, until {@link arrived}. */
  announce(type: string): void {
    if (this.#arriving.add(type).size > 1) return;
    const endTag = this.#services.advertise(ARRIVING_KEY, "yes");
    this.#endTag = endTag;
    void this.#services.caughtUp().then(async () => {
      if (await this.#waits.holds(() => this.#endTag !== endTag, STEP_MS)) return;
      for (const each of this.#arriving) this.arrived(each);
    });
  }

  /** This node has offered to own shards of the type, or will not. */
  arrived(type: string): void {
    if (!this.#arriving.delete(type) || this.#arriving.size > 0) return;
    const endTag = this.#endTag;
    this.#endTag = undefined;
    endTag?.();
  }

  /** Resolves when no other member is joining, or about to offer itself as a host. */
  over(): Promise<void> {
    this.pending ??= this.#gather().finally(() => {
      this.pending = undefined;
    });
    return this.pending;
  }

  async #gather(): Promise<void> {
    const { clock } = this.#services.node;
    const until = clock.now() + LONGEST_WAVE_MS;
    this.#hasLostMember = false;
    for (let awaited = this.#awaited(); awaited !== "" && clock.now() < until; awaited = this.#awaited()) {
      if (!(await this.#waits.holds(() => this.#awaited() !== awaited, STEP_MS))) return;
      // The tags of a member that has come up meanwhile may be unknown here.
      if (this.#awaited() === "" && !this.#hasLostMember) await this.#services.caughtUp();
    }
  }

  /** Changes whenever the wave makes progress, and is empty at its end. */
  #awaited(): string {
    if (this.#hasLostMember) return "";
    const { members, self } = this.#services.node;
    const arriving = this.#services.advertised(ARRIVING_KEY);
    const others = [...members()].filter(
      ({ node, reachability }) => node.id !== self.id && reachability === "reachable",
    );
    return others
      .map(({ node, status }) => (status === "joining" || arriving.has(node.id) ? node.id + status : ""))
      .join("");
  }
}
