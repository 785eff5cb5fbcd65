/**
 * Copies bytes into memory of their own, for a buffer that outlives its call. `Buffer.from` and `Buffer.concat` cut a
 * small buffer out of a shared block of 64 KiB, and the buffer then keeps the whole block alive.
 */
export function ownBytes(parts: readonly Uint8Array[]): Buffer<ArrayBuffer> {
  let length = 0;
  for (const part of parts) length += part.length;
  const bytes = Buffer.allocUnsafeSlow(length);
  let at = 0;
  for (const part of parts) {
    bytes.set(part, at);
    at += part.length;
  }
  return bytes;
}
