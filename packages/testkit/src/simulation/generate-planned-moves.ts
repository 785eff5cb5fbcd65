import type { Random } from "@rollcall/core";
import { shuffled } from "@rollcall/core/internal";
import { between } from "../seeded-random.js";
import type { Happening, Operation } from "./operation.js";

export interface PlannedMovesOptions {
  /** The number of nodes. */
  readonly nodes: number;
  /** The number of moves, without the first start. */
  readonly steps: number;
  /**
   * Whether the first nodes start together. If not, they start a second apart, because they could form two clusters.
   */
  readonly startsTogether: boolean;
}

/** Starts more than half of the nodes and then moves them, like deployment tools that do not wait for each other. */
export function generatePlannedMoves(
  random: Random,
  { nodes, steps, startsTogether }: PlannedMovesOptions,
): { readonly opening: Operation[]; readonly operations: Operation[] } {
  const atFirst = shuffled(Array(nodes).keys(), random).slice(0, between(random, Math.floor(nodes / 2) + 1, nodes));
  const withinMs = startsTogether ? between(random, 0, 300) : 1_000 * (atFirst.length - 1);
  return {
    opening: [{ kind: "scale-up", nodes: atFirst, withinMs, thenMs: withinMs + between(random, 500, 3_000) }],
    operations: Array.from({ length: steps }, () => plannedMove(random, nodes)),
  };
}

/** Inserts a few planned moves after the first starts of a scenario. */
export function mixInPlannedMoves(operations: readonly Operation[], nodes: number, random: Random): Operation[] {
  const mixed = [...operations];
  const started = Math.max(
    0,
    operations.findIndex(({ kind }) => kind !== "start"),
  );
  for (let left = between(random, 1, 4); left > 0; left--) {
    mixed.splice(between(random, started, mixed.length), 0, plannedMove(random, nodes));
  }
  return mixed;
}

/** Half of all moves begin while the previous one is under way. */
function plannedMove(random: Random, nodes: number): Operation {
  return { ...move(random, nodes), thenMs: random() < 0.5 ? between(random, 0, 500) : between(random, 500, 5_000) };
}

function move(random: Random, count: number): Happening {
  const all = shuffled(Array(count).keys(), random);
  const nodes = all.slice(0, between(random, 1, count));
  const kind = random();
  if (kind < 0.3) return { kind: "rolling-restart", nodes };
  const withinMs = random() < 0.5 ? between(random, 0, 20) : between(random, 0, 500);
  return { kind: kind < 0.65 ? "scale-up" : "scale-down", nodes, withinMs };
}
