import type { OwnerGuard } from "@rollcall/membership/internal";
import type { ActorRuntimeContext } from "../../kernel/index.js";

/** A guard that allows everything, for a system of an earlier release that has no guard. */
const UNGUARDED: OwnerGuard = Object.freeze({
  keepsOneSide: false,
  work: "running",
  isDown: false,
  stopMs: 0,
  mayTakeOver: true,
  rivalUntil: -Infinity,
  mayBegin: () => true,
  isStraggler: () => false,
  onChange: () => {},
});

export function guardOf(node: ActorRuntimeContext): OwnerGuard {
  return node.guard?.() ?? UNGUARDED;
}

/**
 * Why the guard against partitions lets no instance run or start on this node at present, as part of a sentence for an
 * error or for `explain()`. Undefined if the guard is not in the way.
 */
export function whyGuarded({ mayTakeOver, work }: OwnerGuard): string | undefined {
  if (work !== "running") return "this node may be cut off, so it has suspended what it owns";
  return mayTakeOver ? undefined : "a member that is down may still run it, and is given time to stop";
}
