/**
 * Passes on the chunks of a body, and stops reading as soon as they have more than `maxBytes`. That ends the stream.
 *
 * @param tooLarge creates the error for a larger body. Without it, the last chunk is the one that has crossed the limit
 */
export async function* limitedBody<Chunk extends Uint8Array>(
  body: AsyncIterable<Chunk> | Iterable<Chunk>,
  maxBytes: number,
  tooLarge?: () => Error,
): AsyncGenerator<Chunk, void, undefined> {
  let bytes = 0;
  for await (const chunk of body) {
    bytes += chunk.length;
    if (bytes > maxBytes && tooLarge) throw tooLarge();
    yield chunk;
    if (bytes > maxBytes) return;
  }
}
