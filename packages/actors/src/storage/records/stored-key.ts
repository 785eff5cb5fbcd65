/** Converts between the keys of actors and the keys of their records in a store. See docs/reference/stored-form.md. */

/**
 * Turns the key of an actor into the key of its record. It escapes U+0000, which databases refuse. The escape U+FFFF is
 * a Unicode noncharacter, so ordinary keys stay as they are.
 */
export function toStoredKey(key: string): string {
  const escaped = key.replace(/[\0\uffff]/g, (found) => (found === "\0" ? "\uffff0" : "\uffff1"));
  // Copy the key into a flat string. A key is a slice of its actor's name, which V8 compares and copies slowly in each
  // commit.
  return Buffer.from(escaped).toString();
}

export function fromStoredKey(key: string): string {
  return key.replace(/^\uffff2/, "").replace(/\uffff[01]/g, (found) => (found === "\uffff0" ? "\0" : "\uffff"));
}

/**
 * The key of the record that lists which workers (actors that are kept running without calls) should run in a shard. No
 * actor's stored key begins this way.
 */
export function desiredSetKey(shard: number): string {
  return `\uffff4${shard}`;
}
