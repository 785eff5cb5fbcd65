/** Number of unfinished runs that fit into what a node advertises. */
export const MAX_UNFINISHED = 20;
/** If the last run was later than now by more than this, the clock was wrong then, and not now. */
export const MAX_AHEAD_MS = 3_600_000;

/** How far a schedule has come, in milliseconds since 1970. */
export interface Progress {
  /** All times up to this one have been run or skipped. */
  readonly after: number;
  /** The time of the last run. */
  readonly last?: number;
  /** Times whose runs ended early because their node left. They run again. */
  readonly again?: readonly number[];
  /** Times whose runs have begun, or are about to, and have not ended. Only in what a running node tells the others. */
  readonly unfinished?: readonly number[];
  /** The `fingerprint` of the times that `after` refers to. Older nodes leave it out. */
  readonly of?: number;
}

/** For other nodes. Older ones read the first two fields. */
export function toText({ after, last, of, unfinished = [] }: Progress): string {
  const times = unfinished.slice(0, MAX_UNFINISHED).map((at) => at.toString(36));
  return `${after}:${last ?? ""}:${of ?? ""}:${times.join(".")}`;
}

export function fromText(text: string): Progress {
  const fields = text.split(":");
  const [after = Number.NaN, last, of] = fields.map(Number);
  const unfinished = fields[3] ? fields[3].split(".").map((at) => Number.parseInt(at, 36)) : [];
  return { after, unfinished, ...(last && { last }), ...(of && { of }) };
}
