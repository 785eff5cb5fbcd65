import { existsSync, readdirSync, readFileSync, statSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { DatabaseSync } from "node:sqlite";
import type { RecordId, Store } from "@rollcall/core/store";
import { describe, expect, it } from "vitest";
import { runProgram } from "../../src/program.js";
import { InteractiveTerminal } from "../support/memory-terminal.js";
import { carts, exportOf, rollcallStore, row, TestStore } from "../support/stores.js";

const linesOf = (text: string) =>
  text
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));

describe("rollcall store export", () => {
  it("writes the example of the README, without tenures, the identity and other systems", async () => {
    const others = ["shop/$/tenures a", "shop/$/slots cart/1", "shop/~identity id", "shop2/cart bob"].map((id) =>
      row(id),
    );
    const text = await exportOf([row("shop/cart ada", null, { expire: 1893639845678 }), ...others]);
    const readme = readFileSync(new URL("../../README.md", import.meta.url), "utf8");
    expect(readme).toContain(String(text).replace(/"startedAt":"[^"]*"/, '"startedAt":"2030-01-02T03:04:05.678Z"'));
  });

  it("lists each of many records once, and changes no version", async () => {
    const rows = carts(2_001);
    const { path, store } = await TestStore.with(...rows);
    const before = await store.read(rows);
    const { code, out } = await rollcallStore("export", path, "--system", "shop");
    expect(code).toBe(0);
    const keys = linesOf(out).flatMap(({ key }) => key ?? []);
    expect(keys.sort()).toEqual(rows.map(({ key }) => key).sort());
    expect(await store.read(rows)).toEqual(before);
  });

  it("needs the types for a store with four methods, and says that it restarts actors", async () => {
    const module = (await TestStore.with(...carts(3), row("shop/order 1"))).minimalModule();
    expect(await rollcallStore("export", module, "-s", "shop")).toMatchObject({
      code: 2,
      err: expect.stringContaining("--types"),
    });
    const { code, err, out } = await rollcallStore("export", module, "-s", "shop", "--types", "cart, jbo");
    expect([code, linesOf(out).at(-1).end.records]).toEqual([0, 3]);
    expect(err).toMatch(/no records of shop\/jbo.*restarts running actors/s);
  });

  it("loads few large states at a time from a store that ignores maxBytes", async () => {
    const source = await TestStore.with(...carts(20).map((cart) => ({ ...cart, state: "x".repeat(2 ** 21) })));
    const sizes: number[] = [];
    const read = (ids: readonly RecordId[]) => {
      sizes.push(ids.length);
      return source.store.read(ids);
    };
    expect(await rollcallStore("export", source.module({ read }), "-s", "shop")).toMatchObject({ code: 0 });
    expect(Math.max(...sizes)).toBe(2);
  });

  it("escapes what would control a terminal", async () => {
    const terminal = new InteractiveTerminal();
    terminal.env.ROLLCALL_STORE = (await TestStore.with(row("shop/cart \u001b[2J\u009b\u202e"))).path;
    expect(await runProgram(["store", "export", "-s", "shop"], terminal)).toBe(0);
    expect(terminal.out).toMatch(/^[ -~\n]+$/);
    expect(linesOf(terminal.out)[1].key).toBe("\u001b[2J\u009b\u202e");
  });

  it("fails for a mistyped system or type, and names what the store has", async () => {
    const { file, path } = await TestStore.with(row("shop/cart ada"), row("shop/~identity id"));
    for (const names of [
      ["-s", "shpo"],
      ["-s", "shop", "-t", "crat"],
    ]) {
      const { code, err } = await rollcallStore("export", path, ...names, "-f", file);
      expect([code, existsSync(file)]).toEqual([1, false]);
      expect(err).toContain("It has shop/cart.");
    }
  });

  it("exports a system that nodes have used and that has no records", async () => {
    expect(linesOf(String(await exportOf([row("shop/~identity id")])))).toMatchObject([{}, { end: { records: 0 } }]);
  });
});

describe("the file of an export", () => {
  it.skipIf(process.platform === "win32")("is private, also if the earlier one was not", async () => {
    const { file, path } = await TestStore.with(row("shop/cart ada"));
    writeFileSync(file, "", { mode: 0o644 });
    await rollcallStore("export", path, "-s", "shop", "-f", file);
    expect(statSync(file).mode & 0o777).toBe(0o600);
  });

  it("stays as it is if the next export fails, and no partial file remains", async () => {
    const source = await TestStore.with(...carts(3));
    await rollcallStore("export", source.path, "-s", "shop", "-f", source.file);
    const good = readFileSync(source.file);
    writeFileSync(`${source.file}.0123abcd.partial`, "of a killed export");
    const read: Store["read"] = () => Promise.reject(new Error("the disk has failed"));
    const { code, err } = await rollcallStore("export", source.module({ read }), "-s", "shop", "-f", source.file);
    expect([code, readFileSync(source.file)]).toEqual([1, good]);
    expect(err).toContain("the disk has failed");
    expect(readdirSync(source.folder).filter((name) => name.includes("partial"))).toEqual([]);
  });

  it("never replaces a file that is no export", async () => {
    const [source, other] = [await TestStore.with(row("shop/cart ada")), new TestStore()];
    writeFileSync(other.path, "SQLite format 3");
    const { code, err } = await rollcallStore("export", source.path, "-s", "shop", "-f", other.path);
    expect([code, readFileSync(other.path, "utf8")]).toEqual([1, "SQLite format 3"]);
    expect(err).toContain("is not an export");
  });
});

describe("the store of a command", () => {
  it("is not created for a mistyped path", async () => {
    const { folder } = new TestStore();
    const path = join(folder, "dtaa/shop.db");
    const input = await exportOf(carts(1));
    for (const args of [["export"], ["import", input], ["rename", "--from", "a", "--to", "b"]]) {
      const { code, err } = await rollcallStore(...args, path, "-s", "shop");
      expect([code, readdirSync(folder)]).toEqual([1, []]);
      expect(err).toContain(`${path} does not exist`);
    }
  });

  it("is refused, and stays unchanged, if it is another database", async () => {
    const { path } = new TestStore();
    const database = new DatabaseSync(path);
    database.exec("CREATE TABLE users (name TEXT)");
    database.close();
    const before = readFileSync(path);
    expect((await rollcallStore("export", path, "-s", "shop")).err).toContain("has no tables of a store");
    expect(readFileSync(path)).toEqual(before);
  });

  it.each([
    ["shop.db", "no database, but some text", "cannot be read as a SQLite file"],
    ["store.mjs", "export default {};", 'its export "store" has to be a Store'],
    ["store.mjs", "throw new Error('no URL');", "store.mjs: no URL"],
  ])("is refused if %s contains %j", async (name, content, why) => {
    const path = join(new TestStore().folder, name);
    writeFileSync(path, content);
    const { code, err } = await rollcallStore("export", path, "-s", "shop");
    expect([code, err]).toEqual([1, expect.stringContaining(why)]);
  });

  it.each([
    ["", "ROLLCALL_STORE"],
    ["redis://app:secret@127.0.0.1/shop", "has to be the URL of a database"],
    ["postgres//app:secret@127.0.0.1/shop", "has to be the URL of a database"],
    ["sqlite://app:secret@127.0.0.1/shop", "there can be no user"],
    ["sqlite:app:secret@127.0.0.1", "there can be no user"],
    ["host=127.0.0.1 password=secret", "has to be the URL of a database"],
    ["postgres://app:secret@127.0.0.1:1/shop/cart", "the name of the database alone"],
    ["postgres://app:secret@127.0.0.1:1/shop?tablePrefx=a", "tablePrefix"],
  ])("is refused as %j, without the password", async (where, why) => {
    const { code, err } = await rollcallStore("export", where, "-s", "shop");
    expect([code, err]).toEqual([2, expect.stringContaining(why)]);
    expect(err).not.toContain("secret");
  });
});
