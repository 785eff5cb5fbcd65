import { ByteReader } from "../values/bytes.js";
import { FRAME_HEADER_BYTES, RECORD } from "./records.js";

/**
 * Turns the calls in a frame of this node that are not pending into records that the receiver skips. The size stays,
 * because both nodes count it for acknowledgements, and so do the names and shapes, which later records refer to.
 *
 * @returns a copy if a call was blanked, because an earlier connection may still hold the frame
 */
export function blankCalls(frame: Buffer, pending: { has(number: number): boolean }): Buffer {
  const reader = new ByteReader(frame, FRAME_HEADER_BYTES);
  let result = frame;
  /** Where the records with the context of the next call begin. */
  const contexts: number[] = [];
  while (!reader.isAtEnd) {
    const start = reader.at;
    const kind = reader.byte();
    if (kind !== RECORD.call) {
      if (kind === RECORD.context) contexts.push(start);
      skip(reader, kind);
      continue;
    }
    const number = reader.number();
    // The names of the actor and of the method.
    reader.number();
    reader.number();
    const end = reader.block();
    if (!pending.has(number)) {
      if (result === frame) result = Buffer.from(frame);
      for (const at of [...contexts, start]) result[at] = RECORD.skippable;
      writePadded(result.subarray(start + 1, reader.at), end - reader.at);
    }
    contexts.length = 0;
    reader.at = end;
  }
  return result;
}

/** Records that consist of a number, and those that have a number before their block. All others are one block. */
const NUMBER_ONLY: ReadonlySet<number> = new Set([RECORD.done, RECORD.watch, RECORD.unwatch, RECORD.lost]);
const NUMBER_FIRST: ReadonlySet<number> = new Set([RECORD.result, RECORD.failure, RECORD.terminated, RECORD.message]);

function skip(reader: ByteReader, kind: number): void {
  if (NUMBER_ONLY.has(kind) || NUMBER_FIRST.has(kind)) reader.number();
  if (!NUMBER_ONLY.has(kind)) reader.at = reader.block();
}

/** Writes a number like `ByteWriter`, but with as many bytes as `room` has. */
function writePadded(room: Buffer, value: number): void {
  let rest = value;
  for (let at = 0; at < room.length; at++) {
    room[at] = (rest & 127) | (at < room.length - 1 ? 128 : 0);
    rest >>>= 7;
  }
}
