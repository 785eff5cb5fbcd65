import type { ActorServices } from "@rollcall/cluster/extension";
import type { Timer } from "@rollcall/core";
import type { Message } from "./message.js";
import { Assembly } from "./parts.js";

/** Nodes without this extension respond to a topic with `$`, too: they report that it is absent. */
const PROBE_TOPIC = "$socket.io";
/** Nodes respond to probes since this minor version of the protocol. Older ones have no Socket.IO servers. */
const MINOR_VERSION = 6;
/** How long a connected node may take to respond to a probe. It never does if it cannot load the actor runtime. */
const PROBE_MS = 30_000;
/** How long a leaving node waits for connections. */
const CONNECT_MS = 1_000;

export interface ServerNodesContext {
  readonly services: ActorServices;
  readonly post: (to: string, message: Message) => void;
  readonly hasServers: () => boolean;
  /** The node will not respond to requests. */
  readonly onLost: (node: string) => void;
}

/**
 * Knows which other nodes have Socket.IO servers.
 *
 * A node that has just started does not know that yet, so it sends its events to every member until the member has
 * responded. A probe follows the greeting: a member that responds to the probe first has no server.
 */
export class ServerNodes {
  readonly #context: ServerNodesContext;
  readonly #probe: (to: string, isResponse: boolean) => boolean;
  /** The nodes with servers, each with its unfinished message. */
  readonly #known = new Map<string, Assembly>();
  /** The members that have not responded to the greeting yet. */
  readonly #uncertain = new Set<string>();
  #timer: Timer | undefined;
  #hasStarted = false;
  #onProgress = () => {};

  constructor(context: ServerNodesContext) {
    this.#context = context;
    const { services } = context;
    this.#probe = services.connect(PROBE_TOPIC, {
      receive: (from, isResponse) => (isResponse === true ? this.#probed(from) : this.#probe(from, true)),
      absent: (node) => this.#probed(node),
    });
    services.onChange((change) => {
      if (change.kind !== "membership" || change.from !== undefined) return;
      const { member, self } = services.node;
      // A later member greets this node before its clients connect.
      if (change.member.status !== "joining" || member(self.id)?.status !== "up") this.#doubt(change.member.node.id);
    });
    services.onLeave(() => this.#reached());
    services.onStop(() => {
      this.#timer?.cancel();
      for (const node of this.receivers) this.lose(node);
    });
  }

  /** The nodes that have servers. */
  get known(): string[] {
    return [...this.#known.keys()];
  }

  /** The nodes that have servers, or may have some. */
  get receivers(): string[] {
    return this.#uncertain.size === 0 ? this.known : [...this.#known.keys(), ...this.#uncertain];
  }

  assemblyOf(node: string): Assembly | undefined {
    return this.#known.get(node);
  }

  /** Asks all members for their servers, unless that was done before. */
  start(): void {
    if (!this.#hasStarted) this.announce();
  }

  /** Greets all members. */
  announce(): void {
    const { members, self } = this.#context.services.node;
    const isFirst = !this.#hasStarted;
    this.#hasStarted = true;
    for (const { node } of members()) {
      if (node.id === self.id) continue;
      this.#greet(node.id);
      if (isFirst) this.#doubt(node.id);
    }
  }

  /** A connection was opened or replaced, so earlier messages may be lost. */
  connected(node: string): void {
    this.#known.get(node)?.clear();
    if (this.#hasStarted) this.#greet(node);
    if (this.#isTooOld(node)) this.#probed(node);
    if (this.#uncertain.has(node)) this.#probe(node, false);
    this.#onProgress();
  }

  /** @param isKnown whether the node knows that this one has servers */
  greeted(node: string, isKnown: boolean): void {
    this.#uncertain.delete(node);
    if (!this.#known.has(node)) this.#known.set(node, new Assembly());
    if (!isKnown && this.#context.hasServers()) this.#greet(node);
  }

  lose(node: string): void {
    this.#known.delete(node);
    this.#uncertain.delete(node);
    this.#context.onLost(node);
    this.#onProgress();
  }

  #greet(node: string): void {
    const { hasServers, post } = this.#context;
    post(node, { kind: "hello", isKnown: this.#known.has(node) });
    // The greeting asks for the servers of the other node, but also claims that this node has some.
    if (!hasServers()) post(node, { kind: "bye" });
  }

  #doubt(node: string): void {
    const { self, standing } = this.#context.services.node;
    if (!this.#hasStarted || node === self.id || this.#known.has(node) || standing(node) !== "member") return;
    if (this.#isTooOld(node) || !this.#probe(node, false)) return;
    this.#uncertain.add(node);
    this.#timer?.cancel();
    this.#watch();
  }

  #probed(node: string): void {
    if (this.#uncertain.has(node)) this.lose(node);
  }

  #isTooOld(node: string): boolean {
    const { isConnected, minorVersion } = this.#context.services.node;
    return isConnected(node) && minorVersion(node) < MINOR_VERSION;
  }

  #watch(): void {
    const { clock, isConnected } = this.#context.services.node;
    const connected = [...this.#uncertain].filter(isConnected);
    this.#timer = clock.schedule(PROBE_MS, () => {
      for (const node of connected) if (isConnected(node)) this.#probed(node);
      if (this.#uncertain.size > 0) this.#watch();
    });
  }

  /** Waits for connections that are being opened, because a leaving node only sends what waits for an open one. */
  async #reached(): Promise<void> {
    const { clock, isConnected, member, reach } = this.#context.services.node;
    const missing = () =>
      this.receivers.flatMap((id) => {
        const found = member(id);
        return found?.reachability === "reachable" && !isConnected(id) ? [found.node] : [];
      });
    if (missing().length === 0) return;
    for (const node of missing()) reach(node);
    await new Promise<void>((resolve) => {
      const timer = clock.schedule(CONNECT_MS, resolve);
      this.#context.services.onStop(() => timer.cancel());
      this.#onProgress = () => {
        if (missing().length > 0) return;
        timer.cancel();
        resolve();
      };
    });
  }
}
