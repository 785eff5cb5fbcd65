import { detached } from "@rollcall/core/internal";
import type { Store } from "@rollcall/core/store";
import type { ActorServices } from "../../kernel/index.js";
import { offersKey } from "../session/identity/store-offers.js";

/**
 * Matches the names of the collections that hold entities, workers or singletons. Only these are checked for a renamed
 * type. The other collections hold jobs, the pages of lists, locks and identities.
 */
const TYPE = /^(?!job$)(?:workers\/|singleton\/)?[^/~$]+$/;

/**
 * Detects a type that was probably renamed, and so has lost sight of its data. Warns once if this node hosts a type
 * that is new to a store, while another type has data there but no host.
 */
export class RenamedTypes {
  readonly #services: ActorServices;
  readonly #store: Store;
  readonly #signal: AbortSignal;
  readonly #hosted = new Set<string>();
  /**
   * The types that had records when this node began to use the store. A hosted type that is not among them is new, and
   * may be a renamed one. Empty until this node has learnt which types the other members host. It stays empty if this
   * node already hosted all stored types, because none was left behind then.
   */
  #stored: readonly string[] = [];
  #hasWarned = false;

  constructor(services: ActorServices, store: Store, signal: AbortSignal) {
    this.#services = services;
    this.#store = store;
    this.#signal = signal;
    this.#attempt(() => this.#list());
  }

  /** Notes that this node hosts a type. @param type the name of its collection, without the system's prefix */
  add(type: string): void {
    this.#hosted.add(type);
    // Look for a renamed type only in a microtask, because the program's next line may host the type that seems left
    // behind.
    if (this.#stored.length > 0) this.#attempt(() => Promise.resolve().then(() => this.#review()));
  }

  async #list(): Promise<void> {
    const { logger, self } = this.#services.node;
    const prefix = `${self.system}/`;
    const collections = (await this.#store.collections?.({ logger, signal: this.#signal })) ?? [];
    const names = collections.filter((name) => name.startsWith(prefix)).map((name) => name.slice(prefix.length));
    const stored = names.filter((name) => TYPE.test(name));
    const others = stored.filter((type) => !this.#hosted.has(type));
    if (others.length === 0) return;
    await this.#services.caughtUp();
    this.#stored = stored;
    // Look for a renamed type again when the hosts change. In a rolling restart, the old name has hosts until the last
    // old node has left.
    for (const type of others) this.#services.onAdvertised(offersKey(type), () => this.#attempt(() => this.#review()));
    await this.#review();
  }

  async #review(): Promise<void> {
    const { logger, member, self } = this.#services.node;
    const newTypes = [...this.#hosted].filter((type) => !this.#stored.includes(type));
    const isLeftBehind = (type: string) =>
      !this.#hasWarned && !this.#hosted.has(type) && this.#services.advertised(offersKey(type)).size === 0;
    if (newTypes.length === 0 || member(self.id)?.status !== "up") return;
    for (const type of this.#stored.filter(isLeftBehind)) {
      // Look for a key with data, because a collection may have only empty records.
      const query = { collection: `${self.system}/${type}`, from: "", limit: 1 };
      const keys = await this.#store.keys(query, { logger, signal: this.#signal });
      if (keys.length === 0 || !isLeftBehind(type)) continue;
      this.#hasWarned = true;
      const what = "a type starts without data, and no member hosts another type that has data";
      const advice = "If you have renamed the type, restore its name, or move the data with rollcall store rename";
      logger.warn(
        { store: this.#store.name, withoutData: newTypes.join(", "), withoutHost: type },
        `${what}. ${advice}`,
      );
    }
  }

  /** Runs a check in the background, and logs its error only for debugging: other requests report an outage. */
  #attempt(act: () => Promise<void>): void {
    detached(act).catch((err: unknown) => this.#services.node.logger.debug({ err }, "cannot look for renamed types"));
  }
}
