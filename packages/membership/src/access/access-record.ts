/** See docs/internals/handshake.md. */
const FORMAT = 1;
/** How many ids the record keeps. A node whose id has dropped out reads the record again. */
const KEPT_IDS = 64;

/** What a database knows about who may join its cluster. Unlike the cluster record, no node sends it to another. */
export interface AccessRecord {
  /** The ids of the cluster, newest first. Each start adds one, so a copy of the database soon has other ids. */
  readonly ids: readonly string[];
  /** The generated secret, followed by that of the previous cluster if there was one. */
  readonly secrets: readonly string[];
}

export function formatAccess(record: AccessRecord): string {
  return JSON.stringify({ format: FORMAT, ...record });
}

/**
 * @returns undefined if the string is damaged
 * @throws Error if a later release has written it
 */
export function parseAccess(text: string): AccessRecord | undefined {
  let record: AccessRecord & { readonly format?: unknown };
  try {
    record = Object(JSON.parse(text));
  } catch {
    return undefined;
  }
  if (typeof record.format === "number" && record.format > FORMAT) {
    throw new Error(`the access record has the format ${record.format} of a later release. Upgrade this node`);
  }
  return record.format === FORMAT && areStrings(record.ids, 1) && areStrings(record.secrets, 32) ? record : undefined;
}

/** @param random returns 32 unpredictable bytes */
export function withNewId(record: AccessRecord | undefined, random: () => Uint8Array): AccessRecord {
  const ids = [textOf(random().subarray(0, 9)), ...(record?.ids ?? [])].slice(0, KEPT_IDS);
  return { ...record, ids, secrets: record?.secrets ?? [textOf(random())] };
}

export function withNewSecret(record: AccessRecord, random: () => Uint8Array): AccessRecord {
  return { ...withNewId(record, random), secrets: [textOf(random()), ...record.secrets.slice(0, 1)] };
}

function textOf(bytes: Uint8Array): string {
  return Buffer.from(bytes).toString("base64url");
}

function areStrings(values: unknown, leastLength: number): boolean {
  const isLongEnough = (value: unknown) => typeof value === "string" && value.length >= leastLength;
  return Array.isArray(values) && values.length > 0 && values.every(isLongEnough);
}
