/** The value of a register: a number that only one operation writes, or null after a deletion. */
export type Value = number | null;

export interface Operation {
  readonly about: string;
  /** Counts events, so that no two times are equal. */
  readonly beganAt: number;
  /** Infinite if the outcome is unknown. It may then take effect at any later time, or never. */
  readonly endedAt: number;
  /** The value that it has found, or without which it has no effect. */
  readonly found?: Value | undefined;
  readonly written?: Value | undefined;
}

/**
 * Searches for an order of the operations that keeps their real-time order, and in which each finds the value of the one
 * before (Wing and Gong, with Lowe's cache of visited states).
 *
 * @returns undefined if there is one, or else the first operation that no order gets past
 */
export function refute(history: readonly Operation[]): Operation | undefined {
  const all = withoutUnseen(history).sort((one, other) => one.beganAt - other.beganAt);
  const visited = new Set<string>();
  const stack = [{ done: 0n, first: 0, value: null as Value }];
  let furthest: Operation | undefined;
  const unknown = all.flatMap(({ endedAt }, at) => (endedAt === Infinity ? at : []));
  for (let state = stack.pop(); state !== undefined; state = stack.pop()) {
    const { done, value } = state;
    const isOpen = (at: number) => (done & (1n << BigInt(at))) === 0n;
    let { first } = state;
    while (first < all.length && (!isOpen(first) || all[first]?.endedAt === Infinity)) first++;
    // The next operation has to begin before any open one has ended.
    let due = all[first];
    if (due === undefined) return undefined;
    const candidates = unknown.filter((at) => at < first && isOpen(at));
    for (let at = first; at < all.length && (all[at] as Operation).beganAt < due.endedAt; at++) {
      if (!isOpen(at)) continue;
      candidates.push(at);
      if ((all[at] as Operation).endedAt < due.endedAt) due = all[at] as Operation;
    }
    if (due.endedAt > (furthest?.endedAt ?? -1)) furthest = due;
    const fitting = candidates.filter((at) => {
      const { beganAt, found } = all[at] as Operation;
      return beganAt < due.endedAt && (found === undefined || found === value);
    });
    // A read changes nothing, so it is never wrong to take it first. Of unknown deletions, any one will do.
    const read = fitting.find((at) => all[at]?.written === undefined);
    const deletions = fitting.filter((at) => all[at]?.endedAt === Infinity && all[at]?.written === null);
    const skipped = new Set(deletions.slice(value === null ? 0 : 1));
    for (const at of read === undefined ? fitting.filter((each) => !skipped.has(each)) : [read]) {
      const { written = value } = all[at] as Operation;
      const next = { done: done | (1n << BigInt(at)), first, value: written };
      const name = `${next.done.toString(32)} ${written}`;
      if (!visited.has(name)) stack.push(next);
      visited.add(name);
    }
  }
  return furthest;
}

/** An operation with an unknown outcome whose number nothing has found explains nothing, and only widens the search. */
function withoutUnseen(history: readonly Operation[]): Operation[] {
  const kept = new Set(history.filter(({ endedAt, written }) => endedAt < Infinity || written === null));
  const unknown = new Map(history.filter((each) => !kept.has(each)).map((each) => [each.written, each]));
  for (const { found } of kept) {
    const writer = found === undefined ? undefined : unknown.get(found);
    if (writer !== undefined) kept.add(writer);
  }
  return [...kept];
}
