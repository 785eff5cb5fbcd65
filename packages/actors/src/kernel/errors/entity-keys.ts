/**
 * How the key of an entity is written in the name of its actor. Names have letters, digits and `_ - : .`. Any other
 * character becomes `$` and two hexadecimal digits for each of its bytes in UTF-8.
 */

/** Maximum size of a key in UTF-8, in bytes. */
export const MAX_KEY_BYTES = 1_024;
const PLAIN = /^[\w.:-]+$/;

/** Whether a key is valid, and is written as it is. */
export function isPlainKey(key: string): boolean {
  return key.length <= MAX_KEY_BYTES && PLAIN.test(key);
}

export function escapeBytes(key: string): string {
  let text = "";
  for (const byte of Buffer.from(key)) {
    const letter = String.fromCharCode(byte);
    text += PLAIN.test(letter) ? letter : `$${byte.toString(16).padStart(2, "0")}`;
  }
  return text;
}

export function unescapeKey(escaped: string): string {
  if (!escaped.includes("$")) return escaped;
  const bytes: number[] = [];
  for (let at = 0; at < escaped.length; at++) {
    if (escaped[at] === "$") {
      bytes.push(Number.parseInt(escaped.slice(at + 1, at + 3), 16));
      at += 2;
    } else bytes.push(escaped.charCodeAt(at));
  }
  return Buffer.from(bytes).toString();
}

/**
 * Whether a name has the prefix of entities, but no valid key is written that way. Such a name must not start an actor:
 * `$61utumn` reads as the key `autumn`, and would be a second instance of that key.
 */
export function isMisspeltEntity(name: string): boolean {
  if (!name.startsWith("$entity.")) return false;
  const written = name.slice(name.indexOf(".", "$entity.".length) + 1);
  if (isPlainKey(written)) return false;
  const key = unescapeKey(written);
  return key === "" || Buffer.byteLength(key) > MAX_KEY_BYTES || escapeBytes(key) !== written;
}
