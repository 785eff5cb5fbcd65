import { randomUUID } from "node:crypto";
import { createReadStream } from "node:fs";
import { type FileHandle, open, rm, stat } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { addAbortSignal, Readable } from "node:stream";
import { describeThrown } from "@rollcall/core/internal";

const CHUNK_BYTES = 2 ** 18;

/** The bytes of an export, which can be read several times. */
export interface ExportInput extends AsyncDisposable {
  readonly name: string;
  chunks(): AsyncIterable<Buffer>;
}

/** @param source a path, or the standard input */
export async function openInput(source: string | AsyncIterable<Buffer | string>, signal: AbortSignal) {
  const name = typeof source === "string" ? source : "the input";
  const file = await openSource(source, signal).catch((error: unknown) => {
    throw new Error(`cannot read ${name}: ${describeThrown(error)}`);
  });
  const input: ExportInput = {
    name,
    async *chunks() {
      for (let position = 0; ;) {
        signal.throwIfAborted();
        const { buffer, bytesRead } = await file.read(Buffer.allocUnsafe(CHUNK_BYTES), 0, CHUNK_BYTES, position);
        if (bytesRead === 0) return;
        position += bytesRead;
        yield buffer.subarray(0, bytesRead);
      }
    },
    [Symbol.asyncDispose]: () => file.close(),
  };
  return input;
}

async function openSource(source: string | AsyncIterable<Buffer | string>, signal: AbortSignal): Promise<FileHandle> {
  if (typeof source !== "string") return spool(source instanceof Readable ? source : Readable.from(source), signal);
  return (await stat(source)).isFile() ? open(source) : spool(createReadStream(source), signal);
}

/** Copies a pipe to a temporary file. That file has no name, so it does not outlast even a killed process. */
async function spool(stream: Readable, signal: AbortSignal): Promise<FileHandle> {
  const path = join(tmpdir(), `rollcall-import-${randomUUID()}`);
  // An error before the loop below stays in the stream, which throws it there.
  stream.on("error", () => {});
  const file = await open(path, "wx+", 0o600);
  try {
    await rm(path);
    for await (const chunk of addAbortSignal(signal, stream)) await file.appendFile(chunk);
    return file;
  } catch (error) {
    await file.close();
    const isFull = (error as NodeJS.ErrnoException).code === "ENOSPC";
    throw isFull ? new Error(`${tmpdir()} has no room for a copy. Use --file, or set TMPDIR.`) : error;
  }
}
