import { randomBytes } from "node:crypto";
import { once } from "node:events";
import { existsSync } from "node:fs";
import { open, readdir, realpath, rename, rm, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { Writable } from "node:stream";
import { decodeText, describeThrown } from "@rollcall/core/internal";
import type { Output } from "../../terminal/terminal.js";
import { printable } from "../../terminal/text.js";
import { MARK } from "./export-format.js";

const PARTIAL = /\.[\da-f]{8}\.partial$/;

/** Where an export goes. Disposing it before {@link finish} discards a file. */
export interface ExportOutput extends AsyncDisposable {
  write(lines: string): Promise<void>;
  finish(): Promise<void>;
}

export async function openOutput(file: string | undefined, stdout: Output, signal: AbortSignal): Promise<ExportOutput> {
  if (file === undefined) return toStream(stdout, signal);
  const fail = (error: unknown): never => {
    throw new Error(`cannot write ${file}: ${describeThrown(error)}`);
  };
  const output = await toFile(file).catch(fail);
  return { ...output, write: (lines) => output.write(lines).catch(fail), finish: () => output.finish().catch(fail) };
}

function toStream(stdout: Output, signal: AbortSignal): ExportOutput {
  return {
    async write(lines) {
      const hasRoom = stdout.write(stdout.isTTY ? lines.split("\n").map(printable).join("\n") : lines);
      if (hasRoom === false && stdout instanceof Writable) await once(stdout, "drain", { signal });
    },
    async finish() {},
    async [Symbol.asyncDispose]() {},
  };
}

/** Writes beside the file, and replaces it at the end. */
async function toFile(given: string): Promise<ExportOutput> {
  const exists = existsSync(given);
  if (exists) await requireExport(given);
  const path = exists ? await realpath(given) : given;
  const folder = dirname(path);
  // What killed exports have left. One that still runs then fails, and replaces nothing.
  for (const name of await readdir(folder)) {
    if (PARTIAL.test(name) && name.replace(PARTIAL, "") === basename(path))
      await rm(join(folder, name), { force: true });
  }
  const partial = `${path}.${randomBytes(4).toString("hex")}.partial`;
  const file = await open(partial, "wx", 0o600);
  return {
    write: (lines) => file.appendFile(lines),
    async finish() {
      await file.sync();
      await file.close();
      await rename(partial, path);
      // Windows cannot flush a folder.
      if (process.platform === "win32") return;
      await using entries = await open(folder);
      await entries.sync();
    },
    async [Symbol.asyncDispose]() {
      await file.close();
      await rm(partial, { force: true });
    },
  };
}

/** A slip must not replace the database itself, or a device. */
async function requireExport(path: string): Promise<void> {
  if (!(await stat(path)).isFile()) throw new Error("it is not a file. For a pipe, leave out --file.");
  await using file = await open(path);
  const { buffer, bytesRead } = await file.read(Buffer.alloc(200));
  const start = decodeText(buffer.subarray(0, bytesRead));
  if (bytesRead > 0 && !start.includes(`"${MARK}"`)) throw new Error("it is not an export. Choose another name.");
}
