import { count, enumerate } from "@rollcall/core/internal";
import type { RecordId } from "@rollcall/core/store";
import type { Records } from "./records.js";
import { type Change, describeId, type Entry, isEmpty, isSame } from "./stored-form.js";

const EXAMPLES = 3;

/** Counts records, and keeps the first few for a message. */
export class Findings {
  count = 0;
  readonly #examples: string[] = [];

  add(id: RecordId): void {
    if (this.count++ < EXAMPLES) this.#examples.push(describeId(id));
  }

  /** `2 records ("ada" in shop/cart and "bob" in shop/cart)` */
  toString(): string {
    return `${count(this.count, "record")} (${this.count > EXAMPLES ? "such as " : ""}${enumerate(this.#examples)})`;
  }
}

/** Notes the entries whose place in the store holds something else. */
export async function findDiffering(records: Records, entries: readonly Entry[], differing: Findings): Promise<void> {
  let at = 0;
  for await (const batch of records.read(entries)) {
    for (const stored of batch) {
      const entry = entries[at++] as Entry;
      if (!isEmpty(stored) && !isSame(stored, entry)) differing.add(entry);
    }
  }
}

/** How many entries a copy has written to a free place, written over a different record, and found as they are. */
export interface CopyCounts {
  added: number;
  replaced: number;
  equal: number;
}

/**
 * Makes the entries durable. Their ids are distinct.
 *
 * @throws Error if a place holds something else, unless `canReplace`
 */
export async function copy(records: Records, entries: readonly Entry[], counts: CopyCounts, canReplace = false) {
  let at = 0;
  for await (const batch of records.claim(entries)) {
    const changes: Change[] = [];
    for (const claimed of batch) {
      const entry = entries[at++] as Entry;
      const outcome = isSame(claimed, entry) ? "equal" : isEmpty(claimed) ? "added" : "replaced";
      if (outcome === "replaced" && !canReplace) throw new Error(`${describeId(entry)} exists, and is different.`);
      if (outcome !== "equal") changes.push([claimed, entry]);
      counts[outcome]++;
    }
    await records.write(changes);
  }
}
