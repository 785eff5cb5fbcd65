/**
 * The two lists in which an actor stores the index of its receipts (the stored outcomes of calls with an idempotency
 * key): one list of runs for the recent receipts, and one of buckets for the older ones (see `ReceiptIndex`). The
 * positions in both lists follow from the positions of the receipts.
 */
import { RECEIPTS, RESERVED, type Sections } from "../gate/sections.js";
import { discardList, trimList } from "../lists/own-lists.js";

/**
 * The number of consecutive receipts whose idempotency keys are sorted and stored together, as one piece (run) of the
 * index. It is part of the stored form.
 */
export const RUN = 1_024;
/**
 * The number of consecutive receipts in a segment of the index. A complete segment is split into buckets by the hashes
 * of its keys, so that a lookup loads only one bucket of it. Part of the stored form.
 */
export const SEGMENT = 65_536;
/** The number of buckets into which a complete segment of the index is sorted: as many as it had runs. */
export const BUCKETS: number = SEGMENT / RUN;

const PREFIX = `${RESERVED}index `;

/**
 * Returns the names of the two lists that index an actor's receipts.
 *
 * @param generation the id that the list of receipts got when it was created. It is part of the names, because an older
 *   node can delete the receipts and leave their index behind
 */
export function indexNames(generation: string): { readonly runs: string; readonly buckets: string } {
  return { runs: `${PREFIX}runs ${generation}`, buckets: `${PREFIX}buckets ${generation}` };
}

export const firstBucketOf = (position: number): number => Math.floor(position / SEGMENT) * BUCKETS;

/** Returns the names of the index lists that cover none of the present receipts, and so can be deleted. */
export function staleIndexLists({ lists }: Sections): string[] {
  const { generation = "", start = 0 } = lists.now.get(RECEIPTS) ?? {};
  const { buckets, runs } = indexNames(generation);
  const kept = (lists.now.get(runs)?.end ?? 0) * RUN > start ? [runs, buckets] : [];
  return [...lists.now.keys()].filter((name) => name.startsWith(PREFIX) && !kept.includes(name));
}

/**
 * Removes the parts of the index of idempotency keys that only expired receipts need. Call it only inside
 * `OutputGate.amend`.
 */
export function trimIndex(sections: Sections): void {
  const { generation = "", start = 0 } = sections.lists.now.get(RECEIPTS) ?? {};
  const { buckets, runs } = indexNames(generation);
  for (const name of staleIndexLists(sections)) discardList(sections, name);
  trimList(sections, runs, Math.floor(start / RUN));
  trimList(sections, buckets, firstBucketOf(start));
}
