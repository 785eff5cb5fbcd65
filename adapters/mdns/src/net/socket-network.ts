import { networkInterfaces } from "node:os";
import type { Clock, DiscoveryError, Timer } from "@rollcall/core";
import { toDiscoveryError } from "@rollcall/core/adapter";
import type { Message, Peer } from "../dns/message.js";
import { linkError, noLink } from "./failures.js";
import { type LinkSpec, missingInterfaces, selectLinks } from "./interfaces.js";
import type { Network, NetworkListener, OpenNetwork } from "./network.js";
import { SocketLink } from "./socket-link.js";

/** A shorter delay may come from a busy machine. */
const NOTICEABLE_MS = 10_000;

export interface SocketNetworkOptions {
  /** Name of the discovery, for errors. */
  readonly name: string;
  readonly port: number;
  /** See {@link selectLinks}. */
  readonly interfaces: readonly string[] | undefined;
  readonly interfacePollMs: number;
  readonly clock: Clock;
}

/** Uses the machine's interfaces. They are polled, because Node.js has no event for changes. */
export function socketNetwork(options: SocketNetworkOptions): Network {
  return { open: (listener) => new OpenSocketNetwork(options, listener) };
}

class OpenSocketNetwork implements OpenNetwork {
  readonly ready: Promise<void>;
  readonly #options: SocketNetworkOptions;
  readonly #listener: NetworkListener;
  /** Links that are open or opening. */
  readonly #links = new Map<string, SocketLink>();
  readonly #up = new Set<SocketLink>();
  /** Current errors by link, so that a lasting one is reported once. */
  readonly #problems = new Map<string, DiscoveryError>();
  readonly #sleep: SleepDetector;
  /** Whether the machine has an interface that leads to other machines. */
  #hasNetwork = false;
  #nextPoll: Timer | undefined;
  #closing: Promise<void> | undefined;

  constructor(options: SocketNetworkOptions, listener: NetworkListener) {
    this.#options = options;
    this.#listener = listener;
    this.#sleep = new SleepDetector(options.clock);
    this.ready = this.#poll().then(() => {
      if (!this.#isUsable && !this.#closing) throw this.#noLink();
    });
    this.ready.catch(() => {}); // for a caller that closes without waiting
  }

  /**
   * Whether a link is up. If no interfaces were chosen, the loopback interface alone is enough only on a machine without
   * a network. Otherwise a failure of the network would look like a network without instances.
   */
  get #isUsable(): boolean {
    const links = [...this.#up];
    const needsNetwork = this.#hasNetwork && this.#options.interfaces === undefined;
    return needsNetwork ? links.some(({ isLoopback }) => !isLoopback) : links.length > 0;
  }

  close(): Promise<void> {
    this.#nextPoll?.cancel();
    this.#closing ??= Promise.all([...this.#links.values()].map((link) => link.close())).then(() => {});
    return this.#closing;
  }

  async #poll(): Promise<void> {
    const { clock, interfacePollMs, name } = this.#options;
    const next = () => {
      this.#poll().catch((cause) => this.#listener.lost(toDiscoveryError(cause, name)));
    };
    try {
      await this.#update();
    } finally {
      if (!this.#closing) this.#nextPoll = clock.schedule(interfacePollMs, next);
    }
  }

  /** Opens new interfaces, closes removed ones, and reopens replaced ones. */
  async #update(): Promise<void> {
    const { interfaces, interfacePollMs } = this.#options;
    const all = networkInterfaces();
    const slept = this.#sleep.hasSlept(interfacePollMs);
    const specs = new Map(selectLinks(all, interfaces).map((spec) => [spec.key, spec]));
    this.#hasNetwork ||= [...specs.values()].some(({ isLoopback }) => !isLoopback);
    for (const key of this.#problems.keys()) if (!specs.has(key)) this.#problems.delete(key);
    for (const link of [...this.#links.values()]) {
      const spec = specs.get(link.key);
      const isReplaced = spec?.identity !== link.spec.identity || (this.#up.has(link) && link.hasLostGroup());
      if (isReplaced) this.#drop(link);
      else this.#refresh(link, spec, slept);
    }
    await Promise.all([...specs.values()].filter(({ key }) => !this.#links.has(key)).map((spec) => this.#open(spec)));
  }

  async #open(spec: LinkSpec): Promise<void> {
    const link: SocketLink = new SocketLink(spec, this.#options.port, {
      received: (message, from) => this.#received(link, message, from),
      failed: (cause) => this.#failed(link, cause),
    });
    this.#links.set(link.key, link);
    try {
      await link.opened;
    } catch (cause) {
      return this.#failed(link, cause as Error);
    }
    if (this.#closing || this.#links.get(link.key) !== link) return;
    this.#up.add(link);
    this.#listener.linkUp(link);
  }

  /**
   * Passes on packets that were sent on the link itself. Linux delivers a multicast packet to every socket on the
   * port, whatever interface received it, and Node.js does not tell the destination. So the source decides: a
   * link-local address by its zone, any other by the link's subnets. The rest is ignored (RFC 6762 sections 5.5 and
   * 11), because its sender may be forged.
   */
  #received(link: SocketLink, message: Message, from: Peer): void {
    if (!this.#up.has(link) || this.#closing !== undefined) return;
    const [, zone] = from.address.split("%", 2);
    const isHere = zone === undefined ? link.isLocal(from.address) : zone === link.zone;
    if (isHere) this.#listener.received(link, message, from);
  }

  #refresh(link: SocketLink, spec: LinkSpec, slept: boolean): void {
    this.#problems.delete(link.key); // the link has worked since the last poll
    const before = [...link.addresses].sort().join();
    link.update(spec);
    const changed = slept || before !== [...spec.addresses].sort().join();
    if (changed && this.#up.has(link)) this.#listener.linkChanged(link);
  }

  /** Reports the error and closes the link. The next poll opens it again. */
  #failed(link: SocketLink, cause: Error): void {
    if (this.#closing || this.#links.get(link.key) !== link) return;
    const problem = linkError(this.#options.name, link.key, link.port, cause);
    const isNews = this.#problems.get(link.key)?.message !== problem.message;
    this.#problems.set(link.key, problem);
    // The network is enough, and many tunnels refuse multicast. If no link is left, the error names all problems.
    const isNeeded = link.spec.hasMac || !this.#hasNetwork || this.#options.interfaces !== undefined;
    if (isNews && isNeeded) this.#listener.problem(problem);
    this.#drop(link);
  }

  #drop(link: SocketLink): void {
    this.#links.delete(link.key);
    void link.close();
    const wasUsable = this.#isUsable;
    if (!this.#up.delete(link)) return;
    this.#listener.linkDown(link);
    if (wasUsable && !this.#isUsable) this.#listener.lost(this.#noLink());
  }

  #noLink(): DiscoveryError {
    const { name, interfaces } = this.#options;
    return noLink(name, [...this.#problems.values()], missingInterfaces(networkInterfaces(), interfaces));
  }
}

/**
 * Detects that the machine or process was suspended. After a stop of the process its timers are late. During a
 * machine's sleep the monotonic clock may stand still, as on Linux, so the wall clock is compared as well.
 */
export class SleepDetector {
  readonly #clock: Clock;
  readonly #wallClock: () => number;
  #last: { readonly at: number; readonly wall: number };

  constructor(clock: Clock, wallClock: () => number = Date.now) {
    this.#clock = clock;
    this.#wallClock = wallClock;
    this.#last = { at: clock.now(), wall: wallClock() };
  }

  /** Whether there was a suspension since the last call. @param dueMs planned time between the calls */
  hasSlept(dueMs: number): boolean {
    const before = this.#last;
    this.#last = { at: this.#clock.now(), wall: this.#wallClock() };
    const elapsedMs = this.#last.at - before.at;
    return elapsedMs - dueMs > NOTICEABLE_MS || this.#last.wall - before.wall - elapsedMs > NOTICEABLE_MS;
  }
}
