import { isUtf8 } from "node:buffer";
import { encodingOf } from "@rollcall/core/internal";
import { LineError } from "./export-format.js";

/** A state of 64 MiB has at most six times that size as a JSON string. */
const MAX_LINE_BYTES = 400 * 2 ** 20;
const LINE_FEED = 0x0a;

/**
 * Splits a file into lines, without surrounding white space, and yields those of each chunk together. The file is UTF-8,
 * unless a byte order mark names UTF-16.
 *
 * @throws LineError for the line after the last one that it has yielded
 */
export async function* linesOf(chunks: AsyncIterable<Buffer>): AsyncGenerator<string[]> {
  let parts: Buffer[] = [];
  let size = 0;
  for await (const chunk of inUtf8(chunks)) {
    const end = chunk.lastIndexOf(LINE_FEED);
    if (end >= 0) {
      const whole = Buffer.concat([...parts, chunk.subarray(0, end)]);
      [parts, size] = [[], 0];
      yield* decoded(whole);
    }
    parts.push(chunk.subarray(end + 1));
    size += chunk.length - (end + 1);
    if (size > MAX_LINE_BYTES) throw new LineError("is longer than any record. Check the name of the file");
  }
  if (size > 0) yield* decoded(Buffer.concat(parts));
}

/** Yields whole lines, up to the first one that is not valid. */
function* decoded(bytes: Buffer): Generator<string[]> {
  if (isUtf8(bytes))
    return yield bytes
      .toString()
      .split("\n")
      .map((line) => line.trim());
  for (let from = 0, end = bytes.indexOf(LINE_FEED); end >= 0; from = end + 1, end = bytes.indexOf(LINE_FEED, from)) {
    yield* decoded(bytes.subarray(from, end));
  }
  throw new LineError("is not valid UTF-8. The file is truncated, or was saved in another encoding");
}

async function* inUtf8(chunks: AsyncIterable<Buffer>): AsyncGenerator<Buffer> {
  let convert: ((chunk: Buffer) => Buffer) | undefined;
  for await (const chunk of chunks) {
    convert ??= converterFor(chunk);
    yield convert(chunk);
  }
}

function converterFor(start: Buffer): (chunk: Buffer) => Buffer {
  if (start.toString("hex", 0, 2) === "1f8b")
    throw new LineError("is compressed. Pipe the output of gunzip -c to the command");
  const encoding = encodingOf(start);
  if (encoding === "utf-8") return (chunk) => chunk;
  const decoder = new TextDecoder(encoding, { fatal: true });
  return (chunk) => {
    try {
      return Buffer.from(decoder.decode(chunk, { stream: true }));
    } catch {
      throw new LineError("or a later one is not valid UTF-16. Export the file again");
    }
  };
}
