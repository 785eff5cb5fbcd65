/** Prefix of each gRPC message: one byte, 0 for an uncompressed message, and the length. */
const HEADER_LENGTH = 5;
/** Size limit of a message, in MiB. It has room for 100,000 instances of 1 kB each. */
const MAX_MIB = 128;

export function frame(message: Uint8Array): Buffer {
  const header = Buffer.alloc(HEADER_LENGTH);
  header.writeUInt32BE(message.length, 1);
  return Buffer.concat([header, message]);
}

/** Splits a stream of chunks into messages. */
export class Deframer {
  #chunks: Buffer[] = [];
  #length = 0;
  #wanted = HEADER_LENGTH;

  /** @throws RangeError if the data is not gRPC, or a message is too large */
  *take(chunk: Buffer): Generator<Buffer> {
    this.#chunks.push(chunk);
    this.#length += chunk.length;
    // Chunks are joined once per message, because a large listing has very many.
    while (this.#length >= this.#wanted) {
      const bytes = this.#chunks.length === 1 ? (this.#chunks[0] as Buffer) : Buffer.concat(this.#chunks);
      this.#chunks = [bytes];
      const end = HEADER_LENGTH + bytes.readUInt32BE(1);
      if (bytes[0] !== 0) throw new RangeError("the data is not a gRPC message");
      if (end > MAX_MIB * 2 ** 20) throw new RangeError(`a message has more than ${MAX_MIB} MiB`);
      this.#wanted = end;
      if (bytes.length < end) return;
      yield bytes.subarray(HEADER_LENGTH, end);
      const rest = bytes.subarray(end);
      this.#chunks = [rest];
      this.#length = rest.length;
      this.#wanted = HEADER_LENGTH;
    }
  }
}
