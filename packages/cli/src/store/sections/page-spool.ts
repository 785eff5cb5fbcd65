import { randomUUID } from "node:crypto";
import { type FileHandle, open, unlink } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { bytesOf, type Entry } from "../records/stored-form.js";

/** Further pages go to a temporary file. */
const MEMORY_BYTES = 32 * 2 ** 20;

/** Keeps pages until it is certain that the export needs them. A list can be larger than the memory. */
export class PageSpool implements AsyncDisposable {
  readonly #held: Entry[][] = [];
  #bytes = 0;
  #file: FileHandle | undefined;
  /** The sizes of the batches in the file. */
  readonly #sizes: number[] = [];

  async add(pages: Entry[]): Promise<void> {
    for (const page of pages) this.#bytes += bytesOf(page);
    if (this.#bytes <= MEMORY_BYTES) return void this.#held.push(pages);
    if (this.#file === undefined) {
      const path = join(tmpdir(), `rollcall-pages-${randomUUID()}`);
      this.#file = await open(path, "ax+", 0o600);
      // So that a command that is killed leaves no data behind.
      await unlink(path);
    }
    const json = Buffer.from(JSON.stringify(pages));
    await this.#file.appendFile(json);
    this.#sizes.push(json.length);
  }

  async *batches(): AsyncGenerator<Entry[]> {
    yield* this.#held;
    let position = 0;
    for (const size of this.#sizes) {
      const { buffer } = await (this.#file as FileHandle).read(Buffer.alloc(size), 0, size, position);
      position += size;
      yield JSON.parse(buffer.toString());
    }
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#file?.close();
  }
}
