import { ClusterError, type Connection, type Listener, type Transport } from "@rollcall/cluster";
import { type Endpoint, formatEndpoint, type Random } from "@rollcall/core";
import { canonicalHost } from "@rollcall/core/internal";
import { Attachment } from "./attachment.js";
import type { FrameTrace } from "./frame-trace.js";
import { type LatencyOption, toLatency } from "./latency.js";
import { type Direction, type LinkSelection, LinkTable } from "./link-table.js";
import type { ProcessClock } from "./process-clock.js";
import type { SimulatedConnection } from "./simulated-connection.js";
import { SimulatedDatagrams, type SimulatedSocket } from "./simulated-datagrams.js";
import { type DialContext, dial, type Listening } from "./simulated-dial.js";
import type { VirtualClock } from "./virtual-clock.js";

export interface SimulatedNetworkOptions {
  readonly clock: VirtualClock;
  readonly random: Random;
  /** The latency of a frame. Default 0.2 to 1 ms. */
  readonly latencyMs?: LatencyOption;
  /** The fraction of lost segments on every link, 0 to 1. Default 0. */
  readonly loss?: number;
  /**
   * Whether frames on a cut link are sent again as TCP does: after 200 ms, then at doubled intervals, until the
   * connection closes after about 15 minutes. Default false: they arrive as soon as the link is healed, which makes
   * tests shorter.
   */
  readonly retransmits?: boolean;
  /** The limit of unsent data on a connection, in bytes. Beyond it, `send` returns false. Default 32 MiB. */
  readonly maxUnsentBytes?: number;
  /** Records every delivered frame. */
  readonly trace?: FrameTrace;
}

/** Overrides the conditions of a link. */
export interface LinkConditions {
  readonly latencyMs?: LatencyOption;
  /** The fraction of lost segments or datagrams, 0 to 1. */
  readonly loss?: number;
  /** The fraction of datagrams that arrive twice, 0 to 1. Has no effect on connections. */
  readonly duplication?: number;
}

/** Reverts a change of the network. Idempotent. */
export type Undo = () => void;

/**
 * An in-memory network. Its hosts are the addresses on which nodes listen. Frames between two hosts arrive in order,
 * after a random latency. A lossy link delays frames, because a reliable transport sends them again. A cut link is
 * silent: connecting times out, frames do not arrive, and no process is notified.
 */
export class SimulatedNetwork implements DialContext {
  readonly clock: VirtualClock;
  readonly random: Random;
  readonly links: LinkTable;
  readonly trace: FrameTrace | undefined;
  readonly maxUnsentBytes: number;
  readonly retransmits: boolean;
  /** The number of delivered frames and their bytes. */
  readonly traffic = { frames: 0, bytes: 0 };
  /** The number of connection attempts per calling host. */
  readonly dials = new Map<string, number>();
  readonly #listeners = new Map<string, Listening>();
  readonly #aliases = new Map<string, string>();
  readonly #attachments = new Map<string, Set<Attachment<SimulatedConnection>>>();
  readonly #dark = new Set<string>();
  readonly #datagrams = new SimulatedDatagrams(this);
  /** Connections that a cut link blocks. */
  readonly #held = new Set<SimulatedConnection>();
  #sides = 0;
  #ports = 50_000;

  constructor(options: SimulatedNetworkOptions) {
    const { clock, random, latencyMs = [0.2, 1], loss = 0 } = options;
    this.clock = clock;
    this.random = random;
    this.links = new LinkTable({ latency: toLatency(latencyMs), loss, duplication: 0 });
    this.trace = options.trace;
    this.maxUnsentBytes = options.maxUnsentBytes ?? 32 * 1024 * 1024;
    this.retransmits = options.retransmits ?? false;
  }

  /** The number of connections. One that only one side considers open counts as half. */
  get connections(): number {
    return this.#sides / 2;
  }

  /**
   * The transport of one process on a host. Listening on `0.0.0.0` or `::` means listening on that host. Switches the
   * host on if it has no power.
   *
   * @param process the clock of the process, so that it receives nothing while frozen. Default: a new one
   */
  transport(host: string, process: ProcessClock = this.clock.process()): Transport {
    const attachment = new Attachment<SimulatedConnection>(host, process);
    const attachments = this.#attachments.get(host);
    if (attachments === undefined) this.#attachments.set(host, new Set([attachment]));
    else attachments.add(attachment);
    if (this.#dark.delete(host)) this.#resume();
    return {
      listen: (at, onConnection) => this.#listen(attachment, at, onConnection),
      connect: (to, timeoutMs, signal) => {
        this.dials.set(host, (this.dials.get(host) ?? 0) + 1);
        const target = this.#aliases.get(to.host) ?? canonicalHost(to.host);
        const address = formatEndpoint({ host: target, port: to.port });
        return dial(this, attachment, { host: target, address }, timeoutMs, signal);
      },
    };
  }

  /**
   * Opens a datagram socket, for protocols that handle loss and reordering themselves.
   *
   * @param process the clock of the owning process, so that it receives nothing while frozen. Default: a new one
   * @throws Error if the address is in use
   */
  datagramSocket(
    at: Endpoint,
    onDatagram: (datagram: Uint8Array, from: Endpoint) => void,
    process: ProcessClock = this.clock.process(),
  ): SimulatedSocket {
    return this.#datagrams.open(at, process, onDatagram);
  }

  /** Adds another name or address for a host. */
  alias(name: string, host: string): void {
    this.#aliases.set(name, host);
  }

  /** Cuts the links between two groups of hosts, in one direction or both. @returns a function that heals them */
  cut(from: Iterable<string>, to: Iterable<string>, direction: Direction = "both"): Undo {
    const heal = this.links.add({ from, to, direction }, { cut: true });
    return () => {
      heal();
      this.#resume();
    };
  }

  /**
   * Cuts the links between groups of hosts. A host in no group still reaches all others, and so acts as a bridge
   * between the groups.
   *
   * @returns a function that heals the links
   */
  partition(...groups: Iterable<string>[]): Undo {
    const sides = groups.map((group) => [...group]);
    const heals = sides.flatMap((side, at) => sides.slice(at + 1).map((other) => this.cut(side, other)));
    return () => {
      for (const heal of heals) heal();
    };
  }

  /** Heals every cut link. Frames on it arrive now; with `retransmits`, at the next attempt. */
  heal(): void {
    this.links.remove("cut");
    this.#resume();
  }

  /** Makes links slow or lossy; by default, all links. @returns a function that reverts this */
  impair({ latencyMs, ...conditions }: LinkConditions, links: LinkSelection = {}): Undo {
    return this.links.add(links, {
      ...conditions,
      ...(latencyMs === undefined ? {} : { latency: toLatency(latencyMs) }),
    });
  }

  /** Reverts everything that {@link impair} changed. */
  repair(): void {
    this.links.remove("latency");
    this.links.remove("loss");
    this.links.remove("duplication");
  }

  /** Breaks every connection between two hosts. Frames in transit are lost, and both sides notice. */
  breakConnections(a: string, b: string): void {
    for (const attachment of this.#attachments.get(a) ?? []) {
      for (const connection of [...attachment.open]) if (connection.to === b) connection.break();
    }
  }

  /**
   * Loses all further frames from one host to another on existing connections, as when a router has lost the state of
   * one direction. The connections stay open. New connections are not affected.
   */
  swallow(from: string, to: string): void {
    for (const attachment of this.#attachments.get(from) ?? []) {
      for (const connection of attachment.open) if (connection.to === to) connection.swallow();
    }
  }

  /**
   * Ends all processes on a host. Their connections break, and the host refuses new ones. To start another process
   * there, request a new transport.
   */
  crash(host: string): void {
    for (const attachment of this.#detach(host, "crashed")) {
      for (const connection of [...attachment.open]) connection.break();
    }
  }

  /**
   * Switches a host off without notice, as when it loses power or its cable. It does not even refuse connections. A new
   * transport switches it on again. It then resets its former connections as soon as the other side uses them.
   */
  powerOff(host: string): void {
    this.#dark.add(host);
    for (const attachment of this.#detach(host, "off")) {
      for (const connection of [...attachment.open]) connection.vanish();
    }
  }

  isCut(from: string, to: string): boolean {
    return this.links.between(from, to).cut;
  }

  isPowered(host: string): boolean {
    return !this.#dark.has(host);
  }

  listeningAt(address: string): Listening | undefined {
    return this.#listeners.get(address);
  }

  remember(connection: SimulatedConnection): void {
    connection.attachment.open.add(connection);
    this.#sides++;
  }

  forget(connection: SimulatedConnection): void {
    if (!connection.attachment.open.has(connection)) return;
    this.#sides--;
    connection.attachment.forget(connection);
  }

  hold(connection: SimulatedConnection): void {
    this.#held.add(connection);
  }

  #resume(): void {
    const held = [...this.#held];
    this.#held.clear();
    for (const connection of held) connection.resume();
  }

  #detach(host: string, state: Attachment<SimulatedConnection>["state"]): Attachment<SimulatedConnection>[] {
    const attachments = [...(this.#attachments.get(host) ?? [])];
    this.#attachments.delete(host);
    for (const attachment of attachments) attachment.state = state;
    for (const [address, { attachment }] of this.#listeners) {
      if (attachments.includes(attachment)) this.#listeners.delete(address);
    }
    return attachments;
  }

  async #listen(
    attachment: Attachment<SimulatedConnection>,
    at: Endpoint,
    onConnection: (connection: Connection) => void,
  ): Promise<Listener> {
    const host = at.host === "0.0.0.0" || at.host === "::" ? attachment.host : at.host;
    const port = at.port === 0 ? this.#ports++ : at.port;
    const address = formatEndpoint({ host, port });
    if (this.#listeners.has(address)) {
      throw new ClusterError("BIND_FAILED", `Cannot listen on ${address}: it is in use.`);
    }
    const listening = { attachment, onConnection, waiting: 0 };
    this.#listeners.set(address, listening);
    return {
      port,
      close: () => {
        if (this.#listeners.get(address) === listening) this.#listeners.delete(address);
        return attachment.idle();
      },
    };
  }
}
