import { mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { Readable } from "node:stream";
import type { RecordId, Store, StoredAlarm } from "@rollcall/core/store";
import { sqliteStore } from "@rollcall/sqlite";
import { onTestFinished } from "vitest";
import { runProgram } from "../../src/program.js";
import { MemoryTerminal } from "./memory-terminal.js";

export interface Row extends RecordId {
  readonly state: string | null;
  readonly alarms: readonly StoredAlarm[];
}

/** @param id such as `shop/cart ada` */
export function row(id: string, state: string | null = `state of ${id}`, alarms: Record<string, number> = {}): Row {
  const [collection = "", key = ""] = id.split(/ (.*)/s);
  return { collection, key, state, alarms: Object.entries(alarms).map(([name, at]) => ({ name, at })) };
}

export const carts = (length: number) =>
  Array.from({ length }, (_, at) => row(`shop/cart ${at}`, `${at}`, { due: at }));

export function sorted(rows: readonly Row[]): Row[] {
  const idOf = ({ collection, key }: Row) => `${collection} ${key}`;
  return rows.toSorted((one, other) => (idOf(one) < idOf(other) ? -1 : 1));
}

/** A SQLite store in a folder of its own, which ends with the test. */
export class TestStore {
  readonly folder = mkdtempSync(join(tmpdir(), "rollcall-store-"));
  readonly path = join(this.folder, "shop.db");
  /** A place for an export. */
  readonly file = join(this.folder, "shop.jsonl");
  readonly store = sqliteStore({ path: this.path, timeoutMs: 60_000 }) as Required<Store>;
  #modules = 0;

  static async with(...rows: readonly Row[]): Promise<TestStore> {
    const created = new TestStore();
    await created.store.collections();
    await created.put(...rows);
    return created;
  }

  constructor() {
    onTestFinished(async () => {
      await this.store[Symbol.asyncDispose]();
      rmSync(this.folder, { recursive: true, force: true });
    });
  }

  async put(...rows: readonly Row[]): Promise<void> {
    const claimed = await this.store.claim(rows.map(({ collection, key }) => ({ collection, key })));
    await this.store.commit(rows.map((each, at) => ({ ...each, version: claimed[at]?.version ?? 0, shard: 0 })));
  }

  /** All records with contents, {@link sorted}. */
  async rows(): Promise<Row[]> {
    const rows: Row[] = [];
    for (const collection of await this.store.collections()) {
      const ids = (await this.store.keys({ collection, from: "", limit: 100_000 })).map((key) => ({ collection, key }));
      for (const [at, record] of (await this.store.read(ids)).entries()) {
        const alarms = (record?.alarms ?? []).toSorted((one, other) => (one.name < other.name ? -1 : 1));
        rows.push({ ...(ids[at] as RecordId), state: record?.state ?? null, alarms });
      }
    }
    return sorted(rows);
  }

  /** The path of a module that exports this store with other methods. */
  module(changes: { readonly [Name in keyof Store]?: Store[Name] | undefined }): string {
    const path = join(this.folder, `store-${this.#modules++}.mjs`);
    const name = Symbol.for(path);
    Reflect.set(globalThis, name, { ...this.store, [Symbol.asyncDispose]: undefined, ...changes });
    onTestFinished(() => void Reflect.deleteProperty(globalThis, name));
    writeFileSync(path, `export const store = globalThis[Symbol.for(${JSON.stringify(path)})];`);
    return path;
  }

  /** With only the four required methods, and without `maxBytes`. */
  minimalModule(): string {
    const claim: Store["claim"] = (ids) => this.store.claim(ids);
    return this.module({ claim, peek: undefined, read: undefined, collections: undefined });
  }

  /** Its commit of this number fails, before or after it has taken effect. */
  failingModule(number: number, isApplied: boolean): string {
    let commits = 0;
    return this.module({
      commit: async (writes) => {
        if (++commits !== number) return this.store.commit(writes);
        if (isApplied) await this.store.commit(writes);
        throw new Error("the connection was lost");
      },
    });
  }
}

/** Runs `rollcall store`. A buffer among the arguments is the standard input. */
export async function rollcallStore(...args: readonly (string | Buffer)[]) {
  const terminal = Object.assign(new MemoryTerminal(), { stdin: Readable.from(args.filter(Buffer.isBuffer)) });
  const wait = args.includes("--wait") ? [] : ["--wait", "0"];
  const code = await runProgram(["store", ...args.filter((arg) => typeof arg === "string"), ...wait], terminal);
  return { code, out: terminal.out, err: terminal.err };
}

/** The export of the system `shop` from a store with these records. */
export async function exportOf(rows: readonly Row[], ...args: readonly string[]): Promise<Buffer> {
  const { code, err, out } = await rollcallStore(
    "export",
    (await TestStore.with(...rows)).module({}),
    "-s",
    "shop",
    ...args,
  );
  if (code !== 0) throw new Error(err);
  return Buffer.from(out);
}
