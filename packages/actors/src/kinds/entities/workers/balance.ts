/** A shard with its number of workers, and the seat of the host that runs them. */
export interface Assignment {
  readonly seat: number;
  readonly weight: number;
}

/** The workers of a shard have kept failing on a host. */
export interface ShardFailure {
  /** Orders the hosts on which the shard has failed, from 1. The latest has the highest. */
  readonly position: number;
  /** The number of failures in a row, while the host asks for a move. Afterwards 0. */
  readonly failures: number;
}

export interface Seat {
  readonly seat: number;
  /** Whether no running worker moves here for balance. */
  readonly isAvoided?: boolean;
  readonly capacity: number;
  /** How many workers of other types the host has beyond its share. Breaks ties between hosts. */
  readonly others: number;
  /** By shard. */
  readonly failed?: ReadonlyMap<number, ShardFailure> | undefined;
}

export interface BalanceOptions {
  /** Not empty. */
  readonly seats: readonly Seat[];
  /** The seat that has a shard while it has no assignment. It keeps the shard if the balance allows that. */
  readonly homeOf: (shard: number) => number | undefined;
  /** Whether workers may move only for the balance of all types together. */
  readonly isAcrossTypes: boolean;
}

/** Workers move for balance only if two hosts differ by more than one, and by more than this share of the average. */
const TOLERANCE = 0.05;
/** The margin for rounding errors, because shares are fractions. */
const EPSILON = 1e-6;

interface Load extends Seat {
  /** The number of its workers minus its share of all. */
  excess: number;
  readonly shards: Set<number>;
}

/**
 * Spreads shards over seats by the number of their workers, and moves as few as it can.
 *
 * @param weights the number of workers in each shard
 * @returns by shard. A shard without workers has no assignment
 */
export function balance(
  before: readonly (Assignment | undefined)[],
  weights: readonly number[],
  { homeOf, isAcrossTypes, seats }: BalanceOptions,
): (Assignment | undefined)[] {
  const total = weights.reduce((sum, weight) => sum + weight, 0);
  const capacity = seats.reduce((sum, each) => sum + each.capacity, 0);
  const loads = seats.map(
    (each): Load => ({ ...each, excess: (-total * each.capacity) / capacity, shards: new Set() }),
  );
  const bySeat = new Map(loads.map((load) => [load.seat, load]));
  const weightOf = (shard: number) => weights[shard] as number;
  const lowest = (among = loads) => among.reduce((one, other) => (isBelow(other, one) ? other : one));
  /** The least loaded of the hosts on which the shard has not failed, or else has failed longest ago. */
  const lowestFor = (shard: number) => {
    const first = Math.min(...loads.map((load) => positionOf(shard, load)));
    return lowest(loads.filter((load) => positionOf(shard, load) === first));
  };
  const highest = () => loads.reduce((one, other) => (isBelow(one, other) ? other : one));
  const put = (shard: number, load: Load) => {
    load.shards.add(shard);
    load.excess += weightOf(shard);
  };
  const move = (shard: number, from: Load, to: Load) => {
    from.shards.delete(shard);
    from.excess -= weightOf(shard);
    put(shard, to);
  };

  // Move failing shards, and give their hosts a margin of two for each worker. A worker that has left a host widens the
  // gap by two, and closing that gap would move healthy workers to the host.
  const moveFailing = (): Map<Load, number> => {
    const margins = new Map<Load, number>();
    for (const load of loads) {
      if (load.isAvoided) margins.set(load, 2 * total);
      for (const [shard, { failures, position }] of load.failed ?? []) {
        margins.set(load, (margins.get(load) ?? 0) + 2 * weightOf(shard));
        if (failures === 0 || !load.shards.has(shard)) continue;
        const isLatest = loads.every((other) => other === load || positionOf(shard, other) < position);
        if (isLatest) move(shard, load, lowestFor(shard));
      }
    }
    return margins;
  };

  const homeless: number[] = [];
  for (const [shard, weight] of weights.entries()) {
    const load = bySeat.get(before[shard]?.seat ?? Number.NaN);
    if (weight > 0 && load !== undefined) put(shard, load);
    else if (weight > 0) homeless.push(shard);
  }
  const tolerance = (TOLERANCE * total) / seats.length;
  for (const shard of homeless.sort((one, other) => weightOf(other) - weightOf(one))) {
    const least = lowestFor(shard);
    const home = (before[shard] === undefined && bySeat.get(homeOf(shard) ?? Number.NaN)) || least;
    put(shard, !isBelow(least, home) || home.excess - least.excess + 1 <= tolerance / 4 ? home : least);
  }

  const margins = moveFailing();
  const padded = (load: Load) => ({ excess: load.excess + (margins.get(load) ?? 0), others: load.others });
  const receiver = () => loads.reduce((one, other) => (isBelow(padded(other), padded(one)) ? other : one));
  const movable = (from: Load, to: Load) => [...from.shards].filter((shard) => !to.failed?.has(shard));

  // Move shards from the fullest host to the emptiest. Once the gap exceeds the tolerance, reduce it to one worker.
  // Otherwise each further change would move a worker.
  for (let allowed = Math.max(1, tolerance); ; allowed = 1) {
    const [from, to] = [highest(), receiver()];
    const gap = from.excess - padded(to).excess - EPSILON;
    const miss = (shard: number) => Math.abs(weightOf(shard) - gap / 2);
    const helpful = gap > allowed ? movable(from, to).filter((shard) => weightOf(shard) < gap) : [];
    if (helpful.length === 0) break;
    move(
      helpful.reduce((one, other) => (miss(other) < miss(one) ? other : one)),
      from,
      to,
    );
  }

  // Balance across types. A few workers cannot be divided evenly, and the remainder of each type would otherwise stay
  // on the first host.
  while (isAcrossTypes && tolerance <= 1) {
    const [from, to] = [highest(), receiver()];
    const gap = from.excess - padded(to).excess;
    const helps = (weight: number) => weight <= gap + EPSILON && weight < gap + from.others - to.others - EPSILON;
    const shard = movable(from, to).find((each) => helps(weightOf(each)));
    if (shard === undefined) break;
    move(shard, from, to);
  }

  const after = weights.map((): Assignment | undefined => undefined);
  for (const { seat, shards } of loads) for (const shard of shards) after[shard] = { seat, weight: weightOf(shard) };
  return after;
}

function positionOf(shard: number, { failed }: Seat): number {
  return failed?.get(shard)?.position ?? 0;
}

function isBelow(one: Pick<Load, "excess" | "others">, other: typeof one): boolean {
  const isEqual = Math.abs(one.excess - other.excess) < EPSILON;
  return isEqual ? one.others < other.others - EPSILON : one.excess < other.excess;
}
