/** What all candidates store. */
export interface Document {
  readonly revision: number;
  readonly owner: string;
  readonly isPaid: boolean;
  readonly note: string;
}

/** Writes or reads the document of a key. A write resolves when it is durable. */
export type Call = (key: string, revision: number) => Promise<unknown>;

export const KEYS: readonly string[] = Array.from({ length: 10_000 }, (_, number) => `document-${number}`);

const NOTE = "Leave the parcel at the door. ".repeat(7).slice(0, 192);

/** About 256 bytes as JSON. */
export function documentOf(revision: number): Document {
  return { revision, owner: "customer-1", isPaid: false, note: NOTE };
}

/** Writes each key once, so that all rows exist and all entities run. */
export async function fill(write: Call): Promise<void> {
  for (let first = 0; first < KEYS.length; first += 500) {
    await Promise.all(KEYS.slice(first, first + 500).map((key) => write(key, 0)));
  }
}
