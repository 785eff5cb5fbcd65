/** The two lists that index the receipts of an actor. Their positions follow from those of the receipts. */
import { RECEIPTS, RESERVED, type Sections } from "../gate/sections.js";
import { discardList, trimList } from "../lists/own-lists.js";

/** Numbers of receipts. Each is part of the stored form. */
export const RUN = 1_024;
export const SEGMENT = 65_536;
/** A segment has as many buckets as it had runs. */
export const BUCKETS: number = SEGMENT / RUN;

const PREFIX = `${RESERVED}index `;

/** @param generation that of the receipts, because an older node can delete them and leave the index */
export function indexNames(generation: string): { readonly runs: string; readonly buckets: string } {
  return { runs: `${PREFIX}runs ${generation}`, buckets: `${PREFIX}buckets ${generation}` };
}

export const firstBucketOf = (position: number): number => Math.floor(position / SEGMENT) * BUCKETS;

/** The lists of an index that covers none of the present receipts. */
export function staleIndexLists({ lists }: Sections): string[] {
  const { generation = "", start = 0 } = lists.now.get(RECEIPTS) ?? {};
  const { buckets, runs } = indexNames(generation);
  const kept = (lists.now.get(runs)?.end ?? 0) * RUN > start ? [runs, buckets] : [];
  return [...lists.now.keys()].filter((name) => name.startsWith(PREFIX) && !kept.includes(name));
}

/** Removes what only expired receipts need. Only inside an amendment. */
export function trimIndex(sections: Sections): void {
  const { generation = "", start = 0 } = sections.lists.now.get(RECEIPTS) ?? {};
  const { buckets, runs } = indexNames(generation);
  for (const name of staleIndexLists(sections)) discardList(sections, name);
  trimList(sections, runs, Math.floor(start / RUN));
  trimList(sections, buckets, firstBucketOf(start));
}
