import type { Clock, InstanceLike, Timer } from "@rollcall/core";
import type { Message, Peer } from "../dns/message.js";
import type { Link } from "../net/network.js";
import { LinkBrowser } from "./link-browser.js";
import { assemble, type LinkView } from "./listing.js";
import type { ServiceCacheOptions } from "./service-cache.js";

export interface BrowserOptions extends ServiceCacheOptions {
  readonly clock: Clock;
  readonly firstListingMs: number;
  readonly settleMs: number;
  /** @param leaving the listed instances that have sent a goodbye */
  readonly onListing: (instances: InstanceLike[], leaving: InstanceLike[]) => void;
  /** Called when there are more than `maxInstances` instances, some of which are left out. */
  readonly onOverflow: () => void;
}

/** Changes in quick succession are delivered as one listing. */
const COALESCE_MS = 20;

/** The instances of a link that went down. */
interface Lost {
  readonly view: LinkView;
  /** Set once the link is back: the instances have this long to answer. */
  timer?: Timer;
}

/** Browses on every link. Delivers the first listing after a short collection time, then one per change. */
export class Browser {
  readonly #options: BrowserOptions;
  readonly #links = new Map<string, LinkBrowser>();
  readonly #lost = new Map<string, Lost>();
  #timer: Timer | undefined;
  /** Latest time of the first listing; undefined once it is delivered. */
  #gatherUntil: number | undefined;
  #stopped = false;

  constructor(options: BrowserOptions) {
    this.#options = options;
    this.#gatherUntil = options.clock.now() + options.firstListingMs;
    this.#schedule(options.firstListingMs);
  }

  linkUp(link: Link): void {
    this.#links.get(link.key)?.stop();
    const options = { ...this.#options, link, onChange: () => this.#changed() };
    this.#links.set(link.key, new LinkBrowser(options));
    const lost = this.#lost.get(link.key);
    if (lost === undefined) return;
    lost.timer?.cancel();
    lost.timer = this.#options.clock.schedule(this.#options.firstListingMs, () => {
      this.#lost.delete(link.key);
      this.#changed();
    });
  }

  linkChanged(link: Link): void {
    this.#links.get(link.key)?.restart();
    this.#changed();
  }

  /**
   * Instances of this link alone are removed from the listing if other links have instances of other machines.
   * Otherwise they stay, because a lost network does not mean that the instances have ended.
   */
  linkDown(link: Link): void {
    const browser = this.#links.get(link.key);
    if (browser === undefined) return;
    const instances = [...browser.instances()];
    if (instances.length > 0) {
      this.#lost.get(link.key)?.timer?.cancel();
      this.#lost.set(link.key, { view: { link, instances: () => instances } });
    }
    browser.stop();
    this.#links.delete(link.key);
    this.#changed();
  }

  received(link: Link, message: Message, from: Peer): void {
    this.#links.get(link.key)?.received(message, from);
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    for (const browser of this.#links.values()) browser.stop();
    for (const { timer } of this.#lost.values()) timer?.cancel();
  }

  #changed(): void {
    if (this.#stopped) return;
    if (this.#gatherUntil === undefined) {
      if (this.#timer === undefined) this.#schedule(COALESCE_MS);
    } else {
      this.#schedule(Math.min(this.#options.settleMs, this.#gatherUntil - this.#options.clock.now()));
    }
  }

  #schedule(delayMs: number): void {
    this.#timer?.cancel();
    this.#timer = this.#options.clock.schedule(Math.max(0, delayMs), () => {
      this.#timer = undefined;
      this.#publish();
    });
  }

  #publish(): void {
    const instances = this.#instances();
    const gatherMs = (this.#gatherUntil ?? 0) - this.#options.clock.now();
    const incomplete = instances.length === 0 || [...this.#links.values()].some((link) => link.isResolving);
    if (gatherMs > 0 && incomplete) {
      this.#schedule(gatherMs);
    } else {
      this.#gatherUntil = undefined;
      const views = Array.from(this.#links.values(), ({ link, leaving }) => ({ link, instances: () => leaving }));
      this.#options.onListing(instances, assemble(views));
    }
  }

  #instances(): InstanceLike[] {
    const links = [...this.#links.values()];
    const lost = [...this.#lost.values()].map(({ view }) => view);
    const found = assemble(links);
    const own = new Set([...links, ...lost].flatMap(({ link }) => link.addresses));
    const isOwn = (instance: InstanceLike) => typeof instance === "object" && own.has(instance.host);
    return lost.length > 0 && found.every(isOwn) ? assemble([...links, ...lost]) : found;
  }
}
