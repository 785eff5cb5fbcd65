import type { FenceFloor } from "../../kernel/index.js";
import type { HandoverStates } from "../handover/handover-states.js";
import type { OwnershipMessage } from "./claim.js";

/**
 * `idle`: no instance on this node. `claiming`: this node should run the instance, and waits until all members
 * confirm that they run none. `starting`, `active`, `stopping`: the instance is on this node.
 */
export type OwnershipPhase = "idle" | "claiming" | "starting" | "active" | "stopping";

export interface OwnershipMachineContext {
  readonly selfId: string;
  /** @internal Whether no call waits for the claim, and it stops no actors. */
  readonly isBulk?: boolean;
  readonly name: string;
  /** The states on this node. The result of a `pull` reaches the machine through `pulled`. */
  readonly states: Pick<HandoverStates, "generation" | "isArriving" | "moves" | "pull">;
  /** Whether another node has priority if both run the instance, or claim it. */
  readonly precedes: (nodeId: string) => boolean;
  readonly send: (to: string, message: OwnershipMessage) => void;
  /** Starts an instance with the state on this node, then calls `started` or `stopped` of the machine. */
  readonly start: () => void;
  /** Stops the instance, then calls `stopped`. */
  readonly stop: () => void;
  /** Time after which an unanswered claim is repeated, in milliseconds. */
  readonly retryMs: number;
  /** How long this node waits after another one with priority has claimed the instance, too. Default: `retryMs`. */
  readonly yieldMs?: number;
  /** Delay before a new instance replaces one that stopped by itself, in milliseconds. */
  readonly restartMs: number;
  /**
   * Whether this node may now ask the present owner to stop. If it returns false, call `proceed` of the machine later.
   *
   * Set it if many instances move at once, so that each pauses only for a short time. The owner then runs the instance
   * until the next owner claims it, and the next owner asks the present owner last.
   */
  readonly mayTakeOver?: (owner?: string) => boolean;
  /**
   * With `mayTakeOver`: whether the instance may stop while no node is chosen or claims it. If not, call `proceed`
   * later. Default: true.
   */
  readonly mayStopUnclaimed?: () => boolean;
  /** Whether a new claim may begin. Call `proceed` when that changes. Default: true. */
  readonly mayClaim?: () => boolean;
  /** Whether an instance may start on this node, and on another one. Call `review` when that changes. Default: true. */
  readonly mayStart?: () => boolean;
  readonly mayGrant?: () => boolean;
  /**
   * Whether an instance may start without the grants of these members. Call `proceed` when that changes. Default:
   * false.
   */
  readonly mayStartWithout?: ((missing: readonly string[]) => boolean) | undefined;
  /** Whether a member may grant a claim and not say that it holds the state. If so, all are asked once more. */
  readonly mayHideState?: () => boolean;
  /** What the next fence has to exceed. Call `proceed` of the machine when it changes. Default: no fences. */
  readonly floor?: (() => FenceFloor) | undefined;
  /** See `FenceSource.downs`. Default: only `floor` gives fences, and the other members do not. */
  readonly downs?: (() => number) | undefined;
}
