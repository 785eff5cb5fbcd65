/** The most rows in one statement. */
const MAX_ROWS = 500;
/** Two, so that a connection that hangs does not hold up all renewals. */
const MAX_STATEMENTS = 2;

export interface Renewal {
  readonly key: string;
  readonly acquisition: string;
}

/** Renews rows in one statement, and resolves with the acquisitions that still have theirs. */
export type RenewAll = (renewals: readonly Renewal[], signal: AbortSignal) => Promise<ReadonlySet<unknown>>;

interface Waiting extends Renewal {
  readonly signal: AbortSignal;
  readonly resolve: (isHeld: boolean) => void;
  readonly reject: (error: unknown) => void;
}

/**
 * Combines the renewals that gather while others are in flight. With one statement for each, a holder of thousands of
 * keys would fall behind and lose all of them.
 */
export function groupedRenewals(renewAll: RenewAll): (renewal: Renewal, signal: AbortSignal) => Promise<boolean> {
  const waiting = new Set<Waiting>();
  let statements = 0;

  const nextGroup = () => {
    const group: Waiting[] = [];
    for (const each of waiting) {
      waiting.delete(each);
      if (each.signal.aborted) each.reject(each.signal.reason);
      else if (group.push(each) === MAX_ROWS) break;
    }
    return group;
  };

  const send = async () => {
    statements++;
    for (let group = nextGroup(); group.length > 0; group = nextGroup()) {
      // The statement is given up when no holder waits for it.
      const giveUp = new AbortController();
      let left = group.length;
      const onAbort = () => --left === 0 && giveUp.abort(group[0]?.signal.reason);
      for (const { signal } of group) signal.addEventListener("abort", onAbort, { once: true });
      await renewAll(group, giveUp.signal).then(
        (held) => {
          for (const { acquisition, resolve } of group) resolve(held.has(acquisition));
        },
        (error: unknown) => {
          for (const { reject } of group) reject(error);
        },
      );
      for (const { signal } of group) signal.removeEventListener("abort", onAbort);
    }
    statements--;
  };

  return (renewal, signal) =>
    new Promise((resolve, reject) => {
      waiting.add({ ...renewal, signal, resolve, reject });
      if (statements < MAX_STATEMENTS) void send();
    });
}
