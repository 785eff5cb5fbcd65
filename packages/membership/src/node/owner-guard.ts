import type { Clock } from "@rollcall/core";
import type { Associations } from "../connections/associations.js";
import { isHangUp, isRefusal } from "../connections/dial-failures.js";
import { isReplacement } from "../connections/reconnector.js";
import type { FailureDetector } from "../failure/failure-detector.js";
import type { LoopWatch } from "../failure/loop-watch.js";
import type { Logger } from "../logging/logger.js";
import { type ClusterChange, isLiving, type MembershipChange } from "../members/member.js";
import type { UniqueNode } from "../members/node.js";
import type { OwnStrategy } from "../settings/downing-strategy.js";
import type { RecordExplanation } from "../sides/arbiter.js";
import type { OwnedWork } from "../sides/suspension.js";
import { TakeoverWait } from "../sides/takeover-wait.js";
import type { ClusterCore } from "./cluster-core.js";
import type { Leaving } from "./leaving.js";

/** Why a node is suspended although it misses no member. */
const UNCONFIRMED = "the registry has not confirmed that this node may go on. Check the connection to the registry";

const REMEMBERED_SILENT = 1_000;

/**
 * Tells the singletons, entities and jobs of a node when they may run, so that the old owner stops before a new one
 * starts.
 */
export interface OwnerGuard {
  /** Whether the downing strategy keeps one side. If not, only {@link isDown} ends their work. */
  readonly keepsOneSide: boolean;
  /**
   * Whether the strategy waits for a silent member for longer than a call does. Moves and calls then avoid that wait.
   */
  readonly isPatient: boolean;
  readonly work: OwnedWork;
  /** Whether this node is down, and has not left by itself. Its work is `stopping` then. */
  readonly isDown: boolean;
  /** How long an instance may take to stop, in milliseconds. */
  readonly stopMs: number;
  /** Whether no member that is down may still run instances. */
  readonly mayTakeOver: boolean;
  /** Until when another side, which had won first, may have run the instances. By the node's monotonic clock. */
  readonly rivalUntil: number;
  /** Whether a former member may still run as another cluster. Never with a strategy that keeps one side. */
  readonly mayHaveRival: boolean;
  /** Number of living members that this node misses: suspected, unreachable, or absent from a roll call. */
  readonly missing: number;
  /** Whether the event loop is blocked again and again. `onChange` does not report that. */
  readonly loop: Pick<LoopWatch, "isCalm" | "onBlock" | "state"> | undefined;
  /** The ids of missing members and of recorded predecessors. `onChange` reports when there are more. */
  absent(): readonly string[];
  /**
   * Whether a call, an alarm or an instance may begin. Unlike `work`, this is right in the first moment after a pause.
   */
  mayBegin(): boolean;
  /**
   * Whether this node misses a member while the record decides. The lock in a store can then stand in for its grant.
   */
  mayPassOver(nodeId: string): boolean;
  /** Whether a member is joining, and does not answer this node. */
  isStraggler(nodeId: string): boolean;
  /** Calls `listener` when any of the above has changed, except for `isStraggler`. */
  onChange(listener: () => void): void;
}

/** Why singletons, entities and jobs of this node wait. Each part is absent unless it applies. */
export interface OwnerGuardExplanation {
  /** This node is not sure of being on the side that can win. `hasStopped`: it stops its instances, or has. */
  readonly suspended?: { readonly forMs: number; readonly missing: number; readonly hasStopped: boolean };
  /** Members that are down and may still run instances. No instance starts until they have stopped. */
  readonly takeoverWaitsFor?: readonly string[];
  /** With a backend: what decides between the sides. */
  readonly record?: RecordExplanation;
}

export interface NodeGuardContext {
  readonly core: ClusterCore;
  readonly associations: Associations;
  readonly detector: FailureDetector;
  readonly loop?: LoopWatch;
  readonly leaving: Leaving;
  readonly strategy: OwnStrategy;
  readonly clock: Clock;
  readonly logger: Logger;
  readonly isSilent: (nodeId: string) => boolean;
}

export class NodeGuard implements OwnerGuard {
  readonly keepsOneSide: boolean;
  readonly isPatient: boolean;
  isDown = false;
  rivalUntil = -Infinity;
  readonly #context: NodeGuardContext;
  readonly #takeover: TakeoverWait;
  /** The addresses of members that went down in silence, until a new node has the same one. */
  readonly #silent = new Set<string>();
  readonly #listeners: (() => void)[] = [];
  #told: { readonly work: OwnedWork; readonly isDown: boolean } = { work: "running", isDown: false };
  /** Whether the next `check` has to call the listeners even if `work` and `isDown` have not changed. */
  #isOwed = false;
  #absent = new Set<string>();

  constructor(context: NodeGuardContext) {
    const { clock, core, leaving, strategy } = context;
    this.#context = context;
    this.keepsOneSide = strategy.keepsOneSide === true;
    this.isPatient = this.keepsOneSide || strategy.isPatient === true;
    this.#takeover = new TakeoverWait({
      strategy,
      clock,
      missing: core.missing,
      times: core.times,
      arbiter: () => core.arbiter,
      gotLeaseLateAt: () => core.downing.gotLateAt,
      hasLeft: (nodeId) => leaving.hasLeft(nodeId),
      isFinished: (node) => this.#isFinished(node),
      onOver: () => this.#tell(),
    });
  }

  get work(): OwnedWork {
    return this.isDown ? "stopping" : this.#context.core.suspension.work;
  }

  get loop(): LoopWatch | undefined {
    return this.#context.loop;
  }

  get stopMs(): number {
    const { arbiter, times } = this.#context.core;
    return (arbiter?.decides ? arbiter.times : times).stopMs;
  }

  get mayTakeOver(): boolean {
    return this.#takeover.isOver;
  }

  get missing(): number {
    return this.#context.core.missing.size;
  }

  get mayHaveRival(): boolean {
    return this.#silent.size > 0;
  }

  mayBegin(): boolean {
    if (this.work !== "running") return false;
    if (!this.keepsOneSide) return true;
    const { clock, core, detector } = this.#context;
    // Check the clock, too: after a pause, a call can arrive before the timer that suspends this node.
    if (!detector.hasPaused && clock.now() < core.suspension.nextAt) return true;
    this.#isOwed = true;
    return false;
  }

  absent(): readonly string[] {
    const { arbiter, missing, table } = this.#context.core;
    // Leave out members. Of several processes that start together, the first to write the record looks like a
    // predecessor to the others, until they have met it.
    const predecessors = arbiter?.predecessors.filter((id) => (table.get(id)?.status ?? "down") === "down") ?? [];
    return [...Array.from(missing, ([{ node }]) => node.id), ...predecessors];
  }

  mayPassOver(nodeId: string): boolean {
    // Require the record. Without it, only the wait for all grants gives a downed node time to stop. See
    // `TakeoverWait`.
    const { arbiter, missing } = this.#context.core;
    return missing.get(nodeId) !== undefined && arbiter?.decides === true;
  }

  isStraggler(nodeId: string): boolean {
    const { associations, core, isSilent } = this.#context;
    if (core.table.get(nodeId)?.status !== "joining") return false;
    return core.missing.get(nodeId) !== undefined || isSilent(nodeId) || (associations.find(nodeId)?.failures ?? 0) > 0;
  }

  onChange(listener: () => void): void {
    this.#listeners.push(listener);
  }

  /** Must be called with each change while it is being made. */
  note(change: ClusterChange): void {
    if (change.kind === "leadership") return;
    const { core, leaving } = this.#context;
    const isSelf = change.member.node.id === core.selfId;
    if (!this.isDown && (!isSelf || change.member.status === "up")) this.#takeover.note(change);
    if (!isSelf) {
      if (change.kind === "membership" && !this.keepsOneSide) this.#noteSilent(change);
      if (change.kind === "membership" && change.to === "down") this.#noteRival(change.member.node.id);
    } else if (change.member.status === "down" && !leaving.isDone) {
      this.isDown = true;
      this.#takeover.stop();
    }
  }

  /** Must be called after each input of the core. */
  check(): void {
    const { core, logger } = this.#context;
    const { isDown, work } = this;
    const before = this.#told;
    const absent = this.absent();
    const hasGrown = absent.some((id) => !this.#absent.has(id));
    if (hasGrown || absent.length !== this.#absent.size) this.#absent = new Set(absent);
    this.#isOwed ||= hasGrown;
    if (work === before.work && isDown === before.isDown && !this.#isOwed) return;
    this.#told = { work, isDown };
    const missing = core.missing.size;
    const details = missing > 0 || work === "running" ? { missing } : { because: core.arbiter?.lapse ?? UNCONFIRMED };
    if (work !== before.work && !isDown && this.#listeners.length > 0) {
      if (work === "running") logger.info(details, "this node resumes its singletons, entities and jobs");
      else if (work === "holding") logger.info(details, "this node may be cut off, and begins no work of what it owns");
      else if (before.work !== "stopping") logger.warn(details, "this node may be cut off, and stops what it owns");
    }
    this.#tell();
  }

  explain(): OwnerGuardExplanation & { readonly because: string } {
    const { clock, core } = this.#context;
    const { since, work } = core.suspension;
    const forMs = Math.round(clock.now() - (since ?? 0));
    const suspended = { forMs, missing: core.missing.size, hasStopped: work !== "holding" };
    const isSuspended = since !== undefined && !this.isDown;
    const isEarly =
      isSuspended && [...core.table.members()].every(({ reachability }) => reachability !== "unreachable");
    const byStrategy = isEarly
      ? "Members do not respond. The strategy decides when they count as unreachable."
      : core.downing.last.because;
    const { arbiter } = core;
    return {
      because: arbiter?.decides ? arbiter.because : byStrategy,
      ...(arbiter && { record: arbiter.explain() }),
      ...(isSuspended && { suspended }),
      ...(!this.mayTakeOver && { takeoverWaitsFor: this.#takeover.nodes.map(String) }),
    };
  }

  stop(): void {
    this.#takeover.stop();
  }

  #noteSilent({ from, member, to }: MembershipChange): void {
    const { core, leaving } = this.#context;
    const { address, id } = member.node;
    if (from === undefined && isLiving(member)) this.#silent.delete(address);
    if (to !== "down" || from === undefined || from === "down" || leaving.hasLeft(id) || core.missing.hasEnded(id))
      return;
    const isReplaced = [...core.table.members()].some((other) => other.node.address === address && isLiving(other));
    if (!isReplaced && this.#silent.size < REMEMBERED_SILENT) this.#silent.add(address);
  }

  /** Sets `rivalUntil` if a silent member goes down later than usual, because its side may have had the lease first. */
  #noteRival(nodeId: string): void {
    const { clock, core, strategy } = this.#context;
    if (strategy.lease === undefined || this.mayTakeOver || core.arbiter?.decides) return;
    const { holdMs, stopMs, takeoverMs } = core.times;
    const now = clock.now();
    const since = core.missing.get(nodeId)?.since ?? now;
    if (now - since > takeoverMs + stopMs || core.downing.gotLateAt > since) this.rivalUntil = now + holdMs + stopMs;
  }

  #tell(): void {
    this.#isOwed = false;
    for (const listener of this.#listeners) listener();
  }

  /** Dials a downed node to learn whether it has stopped. If it still runs, the handshake tells it that it is down. */
  async #isFinished(node: UniqueNode): Promise<boolean> {
    const { associations, clock, core } = this.#context;
    const dialledAt = clock.now();
    const isFinished = await associations.dial(node, node.id).then(
      (result) => isReplacement(result) || (result.kind === "rejected" && result.rejection.code === "NODE_DOWN"),
      (error) => isRefusal(error) || (core.arbiter?.decides === true && isHangUp(error, clock.now() - dialledAt)),
    );
    if (isFinished) this.#silent.delete(node.address);
    return isFinished;
  }
}
