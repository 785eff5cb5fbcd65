import { DeadlineTimer } from "@rollcall/core/internal";
import type { ActorServices } from "../../kernel/index.js";
import type { Illness, StorageHost, Vitals } from "../../storage/index.js";
import { HostMachine, type ProgramFault, type RestReason } from "./host-machine.js";
import { provenHosts, restingKey, UNPROVEN_KEY } from "./host-tags.js";

/** How often a host that holds its offer back checks whether it may offer to own shards now, in milliseconds. */
const POLL_MS = 500;

export interface HostOptions {
  /** The key of the gossiped tag with which the hosts of the type offer to own shards. */
  readonly hostsKey: string;
  /**
   * Tells the members that this node offers to own shards of the type, and then calls `onOffered`. Returns a function
   * that withdraws the offer.
   */
  readonly offer: (onOffered: () => void) => () => void;
  /**
   * Whether one of these hosts could run the type in place of this node. A singleton's allocation may choose none of
   * them. Default: any host could.
   */
  readonly accepts?: (nodeIds: readonly string[]) => boolean;
  /**
   * Whether this node may take the type back after it could not use its store or its event loop was blocked. False
   * while that would interrupt work on another node. Default: true.
   */
  readonly mayReturn?: (() => boolean) | undefined;
}

/** This node as a host of one type. It passes events to a {@link HostMachine}, and publishes the resulting state. */
export class Host implements StorageHost {
  readonly #services: ActorServices;
  readonly #options: HostOptions;
  readonly #machine = new HostMachine();
  /** The functions that remove the listeners of this host. */
  readonly #endings: readonly (() => void)[];
  readonly #timer: DeadlineTimer;
  #endOffer: (() => void) | undefined;
  #reason: RestReason | undefined;
  #endRest: (() => void) | undefined;
  #wasCordoned = false;
  #isPreparing = false;
  #reviews = 0;

  constructor(services: ActorServices, options: HostOptions) {
    this.#services = services;
    this.#options = options;
    this.#timer = new DeadlineTimer(services.node.clock, () => this.#review());
    this.#endings = [
      services.shared.readinessGate.onChange(options.hostsKey, () => this.#review()),
      services.onStop(() => this.#timer.stop()),
    ];
    this.#review();
  }

  get isCordoned(): boolean {
    return this.#machine.isCordoned;
  }

  get isUnproven(): boolean {
    return this.#machine.state.kind === "unproven";
  }

  get isLeaving(): boolean {
    return this.#machine.isLeaving;
  }

  get fault(): ProgramFault | undefined {
    return this.#machine.fault;
  }

  /**
   * Sets how long this node, while its readiness checks have never passed, waits for a healthy host before it runs the
   * type itself. See {@link HostMachine.patienceMs}.
   */
  canWait(ms: number): void {
    this.#machine.patienceMs = ms;
  }

  examine(vitals: Vitals): Illness | undefined {
    const illness = this.#machine.examine(vitals, this.#services.node.clock.now());
    this.#review();
    return illness;
  }

  setMismatch(hasMismatch: boolean): void {
    this.#machine.hasMismatch = hasMismatch;
    this.#review();
  }

  setPreparing(isPreparing: boolean): void {
    this.#isPreparing = isPreparing;
    this.#review();
  }

  setFault(fault: ProgramFault | undefined): void {
    if (fault === this.#machine.fault) return;
    this.#machine.fault = fault;
    this.#review();
  }

  outranks(nodeId: string): boolean {
    return this.#machine.checks === "passed" && this.#services.advertised(UNPROVEN_KEY).has(nodeId);
  }

  /** Stops offering to own shards ahead of a shutdown, if another host stays. See {@link HostMachine.drain}. */
  drain(hasSuccessor: boolean): void {
    this.#machine.drain(hasSuccessor);
    this.#review();
  }

  leave(): void {
    this.#machine.isLeaving = true;
    for (const end of this.#endings) end();
    this.#timer.stop();
    this.#review();
  }

  /**
   * Publishes the present state of the host. Publishing a tag calls its listeners, which can ask for another review.
   * That review runs after the current one has ended.
   */
  #review(): void {
    if (this.#reviews++ > 0) return;
    try {
      for (let done = 0; done < this.#reviews; done++) this.#publish();
    } finally {
      this.#reviews = 0;
    }
  }

  /**
   * Advertises or withdraws the offer to own shards, and the tag that says why this host rests. The new tag is set
   * before the old tag is removed, so that no member takes this host for gone in between.
   */
  #publish(): void {
    const now = this.#services.node.clock.now();
    this.#machine.checks = this.#services.shared.readinessGate.result;
    const offersFrom = this.#offersFrom(now);
    if (offersFrom <= now) {
      this.#endOffer ??= this.#options.offer(() => this.#advertiseRest(undefined));
      return;
    }
    if (offersFrom < Infinity) this.#timer.ringBy(offersFrom);
    const { state } = this.#machine;
    if (state.kind !== "ready") this.#advertiseRest(state.kind === "resting" ? state.reason : undefined);
    this.#endOffer?.();
    this.#endOffer = undefined;
  }

  #offersFrom(now: number): number {
    const { member, self } = this.#services.node;
    const mayOwn = this.#endOffer !== undefined && member(self.id)?.status === "up";
    const from = this.#machine.offersFrom(this.#hasProvenHost(), mayOwn, now);
    this.#wasCordoned = this.isCordoned || (this.#wasCordoned && this.#options.mayReturn?.() === false);
    return this.#wasCordoned || (this.#isPreparing && this.#hasOtherOffer()) ? Math.max(from, now + POLL_MS) : from;
  }

  #hasOtherOffer(): boolean {
    const offers = this.#services.advertised(this.#options.hostsKey);
    const hosts = provenHosts(this.#services, this.#options.hostsKey);
    return this.#accepts(hosts.filter((id) => offers.has(id) && id !== this.#services.node.self.id));
  }

  #hasProvenHost(): boolean | undefined {
    if (this.#machine.checks === "passed") return true;
    if (!this.#services.shared.readinessGate.knowsHosts) return undefined;
    return this.#accepts(provenHosts(this.#services, this.#options.hostsKey));
  }

  #accepts(hosts: readonly string[]): boolean {
    return hosts.length > 0 && this.#options.accepts?.(hosts) !== false;
  }

  #advertiseRest(reason: RestReason | undefined): void {
    if (reason === this.#reason) return;
    const endLast = this.#endRest;
    this.#reason = reason;
    this.#endRest = reason && this.#services.advertise(restingKey(this.#options.hostsKey), reason);
    endLast?.();
  }
}
