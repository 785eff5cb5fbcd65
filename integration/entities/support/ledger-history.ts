export const KEYS: readonly string[] = Array.from({ length: 30 }, (_, number) => `ledger-${number}`);

/** The monotonic clock of the machine, which all its processes share, in milliseconds. */
export const now = () => Number(process.hrtime.bigint()) / 1e6;

/** A finished write, as its caller saw it. It is confirmed if it has no failure. */
export interface LedgerWrite {
  readonly kind: "write";
  readonly key: string;
  readonly write: string;
  readonly sentAt: number;
  readonly failure?: string | undefined;
}

/** The beginning of a run of the job. */
export interface JobRun {
  readonly kind: "run";
  readonly host: string;
  readonly time: string;
}

/** The output of a node. */
export type LedgerLine = LedgerWrite | JobRun | { readonly kind: "up"; readonly host: string };

/** A write that the database has accepted, with the total that it stored. */
export interface Stored {
  readonly key: string;
  readonly total: number;
  readonly write: string;
}

/**
 * Finds the confirmed writes that were never stored, or that a later write did not build on.
 *
 * @param history in the order in which the database accepted them
 */
export function findLostWrites(writes: readonly LedgerWrite[], history: readonly Stored[]): string[] {
  const kept = new Set<string>();
  const lowestLater = new Map<string, number>();
  for (const { key, total, write } of history.toReversed()) {
    if (total >= (lowestLater.get(key) ?? Number.POSITIVE_INFINITY)) continue;
    lowestLater.set(key, total);
    kept.add(write);
  }
  const lost = writes.filter(({ failure, write }) => failure === undefined && !kept.has(write));
  return lost.map(({ key, write }) => `${write} to ${key}`);
}

/** Finds the keys that confirmed none of the writes that were sent between two times, each with its last failure. */
export function findUnwritable(writes: readonly LedgerWrite[], from: number, to: number): string[] {
  const sent = writes.filter(({ sentAt }) => sentAt >= from && sentAt <= to);
  const byKey = Map.groupBy(sent, ({ key }) => key);
  return KEYS.flatMap((key) => {
    const ofKey = byKey.get(key) ?? [];
    if (ofKey.some(({ failure }) => failure === undefined)) return [];
    return [`${key}: ${ofKey.at(-1)?.failure ?? "no write has ended"}`];
  });
}

/** Finds the times of the job that ran more than once. */
export function findDoubleRuns(runs: readonly JobRun[]): string[] {
  const doubled = [...Map.groupBy(runs, ({ time }) => time)].filter(([, ofTime]) => ofTime.length > 1);
  return doubled.map(([time, ofTime]) => `${time} on ${ofTime.map(({ host }) => host).join(" and ")}`);
}
