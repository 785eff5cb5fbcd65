import { describeValue } from "@rollcall/core/internal";
import { lowHashAfter } from "@rollcall/membership/internal";
import { escapeBytes, invalidInput, isPlainKey, MAX_KEY_BYTES, unescapeKey } from "../../../kernel/index.js";

/** Number of shards of each type. Keys are assigned to shards, and shards to nodes. */
export const SHARDS = 1_024;
/** Nodes can only share a type if they assign keys to shards, and shards to nodes, in the same way. */
export const HASH_VERSION = 1;

/** The actors of a type have names that begin with this. */
export function prefixOf(type: string): string {
  return `$entity.${type}.`;
}

/**
 * The name of the actor for a key.
 *
 * @throws ActorError `INVALID_OPTION` if the key is no string, empty, too long, or not valid Unicode
 */
export function nameOf(type: string, key: string): string {
  return prefixOf(type) + escapeKey(type, key);
}

/** The part of {@link nameOf} that follows the prefix. */
export function escapeKey(type: string, key: string): string {
  return typeof key === "string" && isPlainKey(key) ? key : escapeBytes(checked(type, key));
}

function checked(type: string, key: string): string {
  const fail = (why: string) => {
    throw invalidInput(`A key of ${type} ${why}.`);
  };
  if (typeof key !== "string") fail(`is ${describeValue(key)}; it has to be a string, such as String(id)`);
  if (key === "") fail("is empty");
  const bytes = Buffer.byteLength(key);
  if (bytes > MAX_KEY_BYTES)
    fail(`has ${bytes} bytes in UTF-8, and ${MAX_KEY_BYTES} are allowed: ${key.slice(0, 60)}…`);
  // Reject lone surrogates, because different ones have the same encoding in UTF-8.
  if (/\p{Surrogate}/u.test(key)) fail("contains a lone surrogate; the string may be truncated");
  return key;
}

export function keyOf(type: string, name: string): string {
  return unescapeKey(name.slice(prefixOf(type).length));
}

/** Returns a function that gives the shard of a name from the part after `prefix`. */
export function shardAfter(prefix: string): (rest: string) => number {
  const hash = lowHashAfter(prefix);
  return (rest) => (hash(rest) >>> 0) % SHARDS;
}

export const shardOf: (name: string) => number = shardAfter("");

/**
 * Like {@link shardOf}, for a worker. Numbered workers take the shards in turn, so they share a shard only if there are
 * more workers than shards. The name of the type is not hashed, so the stored lists of keys stay right after a rename.
 */
export function shardOfWorker(name: string): number {
  const key = name.slice(name.indexOf(".", "$entity.".length) + 1);
  return /^(0|[1-9]\d{0,5})$/.test(key) ? Number(key) % SHARDS : shardOf(key);
}
