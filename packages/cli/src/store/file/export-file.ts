import type { RecordId } from "@rollcall/core/store";
import { Findings } from "../records/copy.js";
import { IdSet } from "../records/id-set.js";
import { BATCH } from "../records/records.js";
import { describeId, type Entry, isPages, pagesOf } from "../records/stored-form.js";
import { livePagesOf } from "../sections/sections.js";
import { addTo, checkTrailer, LineError, noTotals, parseLine, readHeader, readRecord } from "./export-format.js";
import type { ExportInput } from "./export-input.js";
import { linesOf } from "./lines.js";

/** An export that is complete and valid. */
export class ExportFile {
  /** The system to import into. */
  system = "";
  /** With the pages of each type, also if it had none when the export began. */
  types: ReadonlySet<string> = new Set();
  isWhole = false;
  records = 0;
  /** The records that need pages which the file lacks. */
  readonly incomplete = new Findings();
  readonly #input: ExportInput;
  readonly #ids = new IdSet();
  readonly #missingPages = new IdSet();

  private constructor(input: ExportInput) {
    this.#input = input;
  }

  /**
   * Reads the whole file.
   *
   * @param system default: that of the header
   * @throws Error with the number of the line
   */
  static async check(input: ExportInput, system: string | undefined, advance: (records: number) => void) {
    const file = new ExportFile(input);
    file.system = system ?? "";
    const checkIsNew = (entry: Entry) => {
      if (!file.#ids.add(entry)) throw new LineError(`repeats ${describeId(entry)}. Delete one of the two lines`);
    };
    let needsPages = false;
    for await (const batch of file.#read(checkIsNew)) {
      needsPages ||= batch.some((entry) => livePagesOf(entry).length > 0);
      file.records += batch.length;
      advance(batch.length);
    }
    if (needsPages) await file.#findMissingPages();
    return file;
  }

  /** Whether the file has this record, or needs it as a page. */
  names(id: RecordId): boolean {
    return this.#ids.has(id) || (this.incomplete.count > 0 && this.#missingPages.has(id));
  }

  /** Reads the records again. */
  batches(): AsyncGenerator<Entry[]> {
    return this.#read(() => {});
  }

  async #findMissingPages(): Promise<void> {
    for await (const batch of this.batches()) {
      for (const entry of batch) {
        const missing = livePagesOf(entry).filter((page) => !this.#ids.has(page));
        for (const page of missing) this.#missingPages.add(page);
        if (missing.length > 0) this.incomplete.add(entry);
      }
    }
  }

  async *#read(check: (entry: Entry) => void): AsyncGenerator<Entry[]> {
    const { name } = this.#input;
    const totals = noTotals();
    let part: "header" | "records" | "end" = "header";
    let batch: Entry[] = [];
    let bytesBefore = 0;
    let number = 1;
    try {
      for await (const lines of linesOf(this.#input.chunks())) {
        for (const text of lines) {
          if (text !== "") {
            if (part === "end") throw new LineError("follows the trailer. Import one export at a time");
            const fields = parseLine(text);
            if (part === "header") {
              const { isWhole, system, types } = readHeader(fields);
              // The pages of a type belong to it, whether or not the header lists them.
              const all = types.flatMap((type) => (isPages(type) ? type : [type, pagesOf(type)]));
              [this.system, this.types, this.isWhole] = [this.system || system, new Set(all), isWhole];
              part = "records";
            } else if ("end" in fields) {
              checkTrailer(fields, totals);
              part = "end";
            } else {
              const entry = readRecord(fields, this.types, this.system);
              check(entry);
              addTo(totals, entry);
              batch.push(entry);
            }
          }
          number++;
          if (batch.length < BATCH.rows && totals.bytes - bytesBefore < BATCH.bytes) continue;
          yield batch;
          [batch, bytesBefore] = [[], totals.bytes];
        }
      }
    } catch (error) {
      throw error instanceof LineError ? new Error(`${name}: line ${number} ${error.message}`) : error;
    }
    if (part === "header") throw new Error(`${name} is empty. Check that the export has succeeded.`);
    if (part === "records") {
      throw new Error(`${name} is truncated: it ends after line ${number - 1}, without a trailer. Export it again.`);
    }
    if (batch.length > 0) yield batch;
  }
}
