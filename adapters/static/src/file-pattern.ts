import { readdir, stat } from "node:fs/promises";
import { basename, dirname, join } from "node:path";
import { DiscoveryError, type InstanceLike, type SessionRequest } from "@rollcall/core";
import { entriesOf, ListBudget } from "@rollcall/core/adapter";
import { type ListFileOptions, looksCutOff, notUsable, parseFile } from "./list-file.js";
import { STATIC_DEFAULTS } from "./options.js";
import { asProblem, readSettled, type SettledFileOptions, tooLarge } from "./settled-file.js";

/** Maximum number of files that are read at once. */
const BATCH = 64;

type PatternOptions = ListFileOptions & Pick<SettledFileOptions, "clock" | "settleMs">;

/** What a session knows of a file. */
interface Seen {
  readonly text?: string | undefined;
  readonly problem?: DiscoveryError;
}

/** The files of a directory whose names match a pattern. It remembers the last valid instances of each. */
export class FilePattern {
  readonly #options: PatternOptions;
  readonly #directory: string;
  readonly #pattern: RegExp;
  readonly #instances = new Map<string, InstanceLike[]>();

  /** @throws DiscoveryError `INVALID_OPTION` */
  constructor(options: PatternOptions) {
    this.#options = options;
    this.#directory = dirname(options.file);
    this.#pattern = expressionOf(basename(options.file));
  }

  /**
   * Returns a function that reads the files, and reports each problem once. It resolves with undefined if nothing has
   * changed since its last call. It rejects if the directory cannot be read, or if a file cannot and nothing is listed.
   */
  reader(request: SessionRequest): () => Promise<InstanceLike[] | undefined> {
    let before: ReadonlyMap<string, Seen> | undefined;
    return async () => {
      // Includes files that have gone, because an editor removes a file for a moment.
      const files = [...new Set([...(await this.#list()), ...(before?.keys() ?? [])])].sort();
      await this.#checkSize(files);
      const now = await this.#readAll(files, before, request);
      const present = new Set(await this.#list());
      request.signal.throwIfAborted();
      for (const [file, { text }] of now) if (text === undefined && !present.has(file)) now.delete(file);
      for (const file of this.#instances.keys()) if (!now.has(file) && !present.has(file)) this.#instances.delete(file);

      const changed = [...now].filter(([file, seen]) => seen !== before?.get(file));
      if (changed.length === 0 && now.size === before?.size) return undefined;
      before = now;
      const instances = [...now.keys()].flatMap((file) => this.#instances.get(file) ?? []);
      const failed = [...now.values()].find(({ problem }) => problem !== undefined);
      if (failed !== undefined && instances.length === 0) throw failed.problem;
      for (const [, { problem }] of changed) if (problem !== undefined) request.report(problem);
      try {
        return entriesOf(instances, undefined, undefined, new ListBudget(this.#options.maxBytes));
      } catch (cause) {
        throw notUsable(this.#options, cause);
      }
    };
  }

  async #readAll(
    files: readonly string[],
    before: ReadonlyMap<string, Seen> | undefined,
    request: SessionRequest,
  ): Promise<Map<string, Seen>> {
    const now = new Map<string, Seen>();
    const budget = new ListBudget(this.#options.maxBytes);
    for (let at = 0; at < files.length; at += BATCH) {
      const batch = files.slice(at, at + BATCH);
      const read = await Promise.all(batch.map((file) => this.#read(file, before?.get(file), budget, request)));
      if (budget.refusal) throw notUsable(this.#options, budget.refusal);
      for (const [index, file] of batch.entries()) now.set(file, read[index] as Seen);
    }
    return now;
  }

  /** A file that is too large by itself does not count, because it is reported and not read. */
  async #checkSize(files: readonly string[]): Promise<void> {
    const { file: pattern, maxBytes = STATIC_DEFAULTS.maxBytes, name } = this.#options;
    // Reading the file reports why it has no size.
    const sizes = await Promise.all(files.map((file) => stat(file).catch(() => ({ size: 0 }))));
    const bytes = sizes.reduce((sum, { size }) => sum + (size > maxBytes ? 0 : size), 0);
    if (bytes > maxBytes) throw tooLarge(name, pattern, maxBytes);
  }

  async #list(): Promise<string[]> {
    const entries = await readdir(this.#directory, { withFileTypes: true }).catch((error) => {
      throw asProblem(error, this.#options.name, this.#directory);
    });
    const matching = entries.filter((entry) => !entry.isDirectory() && this.#pattern.test(entry.name));
    return matching.map(({ name }) => join(this.#directory, name));
  }

  /** Returns `known` itself if the file is unchanged. */
  async #read(
    file: string,
    known: Seen | undefined,
    budget: ListBudget,
    { signal, report }: SessionRequest,
  ): Promise<Seen> {
    const options = { ...this.#options, file };
    const reportWithFile = ({ adapter, cause, code, message }: DiscoveryError) =>
      report(new DiscoveryError(code, `${message} It is in ${file}.`, { ...(adapter && { adapter }), cause }));
    let text: string | undefined;
    try {
      text = await readSettled({ ...options, signal, looksCutOff: (read) => looksCutOff(read, options) }, known?.text);
      if (text === undefined || text === known?.text || budget.refusal) return known ?? {};
      const instances = await parseFile(text, options, reportWithFile);
      for (const instance of instances) budget.admit(instance);
      this.#instances.set(file, instances);
      return { text };
    } catch (error) {
      const problem = error as DiscoveryError;
      return text === undefined && problem.message === known?.problem?.message ? known : { text, problem };
    }
  }
}

/** Translates `*`, `?` and `[a-z]`. As in Go, and unlike in a shell, they also match a leading dot. */
function expressionOf(pattern: string): RegExp {
  const source = pattern.replace(/\[[^\]]+\]|\W/g, (part) => {
    if (part === "*") return ".*";
    if (part === "?") return ".";
    return part.length > 1 ? part : `\\${part}`;
  });
  try {
    return new RegExp(`^${source}$`, "s");
  } catch (cause) {
    throw new DiscoveryError("INVALID_OPTION", `staticDiscovery: file has an invalid range in ${pattern}.`, { cause });
  }
}
