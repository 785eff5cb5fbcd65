import { existsSync, writeFileSync } from "node:fs";
import { gzipSync } from "node:zlib";
import type { Store } from "@rollcall/core/store";
import { describe, expect, it } from "vitest";
import { carts, exportOf, rollcallStore, row, sorted, TestStore } from "../support/stores.js";

const ODD = [
  row("shop/cart 注文 🛒\n\uffff0", ' { "a" :\t1.0, "b": "\\ud800 ü" }\r\n\u2028\ufeff'),
  row("shop/cart empty", ""),
  row("shop/cart only alarms", null, { a: 1, ü: 2 }),
  row("shop/job report", '{"format":1,"after":5}'),
  row("shop/singleton/billing billing", "{}", { run: 7 }),
];
const tenure = (beat: number) => row("shop/$/tenures a", JSON.stringify({ node: "shop@10.0.0.7:7337#1", beat }));

describe("rollcall store import", () => {
  it("creates a store with exactly the exported strings and alarms, and skips them the second time", async () => {
    const target = new TestStore();
    writeFileSync(target.file, await exportOf(ODD));
    const run = () => rollcallStore("import", target.path, "--file", target.file, "--create");
    expect(await run()).toMatchObject({ code: 0, err: expect.stringContaining("5 added, 0 unchanged") });
    expect(await run()).toMatchObject({ code: 0, err: expect.stringContaining("0 added, 5 unchanged") });
    expect(await target.rows()).toEqual(sorted(ODD));
  });

  it("imports into another system", async () => {
    const target = await TestStore.with();
    await rollcallStore("import", target.path, "--system", "staging", await exportOf([row("shop/cart ada", "1")]));
    expect(await target.rows()).toEqual([row("staging/cart ada", "1")]);
  });

  it.each([
    ["another state", row("shop/cart 2", "other", { due: 2 }), ["--merge"]],
    ["another alarm", row("shop/cart 2", "2", { due: 3 }), []],
    ["another key", row("shop/cart later"), []],
    ["another type", row("shop/order later"), []],
  ])("names a record with %s, and changes nothing", async (_, stored, flags) => {
    const target = await TestStore.with(stored);
    const { code, err } = await rollcallStore("import", target.path, ...flags, await exportOf(carts(3)));
    expect([code, await target.rows()]).toEqual([1, [stored]]);
    expect(err).toContain(`"${stored.key}" in ${stored.collection}`);
  });

  it("keeps other keys with --merge", async () => {
    const target = await TestStore.with(row("shop/cart later"));
    await rollcallStore("import", target.path, "--merge", await exportOf(carts(1)));
    expect(await target.rows()).toEqual([...carts(1), row("shop/cart later")]);
  });

  it("makes the system equal to the file with --replace, and leaves its identity and other systems", async () => {
    const kept = [row("shop/~identity id"), row("shop2/cart 1")];
    const lost = [
      row("shop/cart 1", "new", { due: 9, more: 9 }),
      row("shop/cart x", null, { a: 1 }),
      row("shop/order 1"),
    ];
    const target = await TestStore.with(...kept, ...lost);
    const { err } = await rollcallStore("import", target.path, "--replace", await exportOf(carts(2_001)));
    expect(err).toContain("2,000 added, 0 unchanged, 1 replaced, 2 deleted");
    expect(await target.rows()).toEqual(sorted([...kept, ...carts(2_001)]));
  });

  it("replaces only the named types of an export, also in a store with four methods", async () => {
    const target = await TestStore.with(row("shop/cart later"), row("shop/order 1"));
    const input = await exportOf(carts(3), "--types", "cart");
    for (const where of [target.minimalModule(), target.path]) await rollcallStore("import", where, "--replace", input);
    expect(await target.rows()).toEqual([...carts(3), row("shop/order 1")]);
  });

  it.each([false, true])("completes an import after the failure of any commit (applied: %s)", async (isApplied) => {
    const input = await exportOf(carts(6));
    for (let number = 1; ; number++) {
      const target = await TestStore.with(row("shop/cart 4", "new"), row("shop/cart later"));
      const { code, err } = await rollcallStore("import", target.failingModule(number, isApplied), "--replace", input);
      if (code === 0) return expect(number).toBeGreaterThan(3);
      expect(err).toContain("Repeat it before you start a node");
      await rollcallStore("import", target.path, "--replace", input);
      expect(await target.rows()).toEqual(carts(6));
    }
  });

  it("names the record that the database rejects", async () => {
    const target = await TestStore.with();
    const rejection = Object.assign(new Error("a constraint has failed"), { isRejected: true });
    const commit: Store["commit"] = (writes) =>
      writes.some(({ key }) => key === "5") ? Promise.reject(rejection) : target.store.commit(writes);
    const { err } = await rollcallStore("import", target.module({ commit }), await exportOf(carts(9)));
    expect(err).toMatch(/"5" in shop\/cart was rejected: .*a constraint has failed/);
  });

  it("outlasts lost requests and lost responses", async () => {
    const target = await TestStore.with();
    let requests = 0;
    const commit: Store["commit"] = async (writes) => {
      const fault = requests++ % 4;
      const results = fault === 0 ? [] : await target.store.commit(writes);
      return fault < 2 ? Promise.reject(new Error("read ECONNRESET")) : results;
    };
    const { code, err } = await rollcallStore("import", target.module({ commit }), "--wait", "60", await exportOf(ODD));
    expect([code, err]).toEqual([0, expect.stringContaining("Waiting up to 60 s for the store")]);
    expect(await target.rows()).toEqual(sorted(ODD));
  });

  it("bounds the alarms of one commit", async () => {
    const target = await TestStore.with();
    const alarms = Object.fromEntries(Array.from({ length: 1_000 }, (_, at) => [`a${at}`, at]));
    const rows = Array.from({ length: 15 }, (_, key) => row(`shop/cart ${key}`, "{}", alarms));
    const sizes: number[] = [];
    const commit: Store["commit"] = (writes) => {
      sizes.push(writes.flatMap((write) => write.alarms).length);
      return target.store.commit(writes);
    };
    expect(await rollcallStore("import", target.module({ commit }), await exportOf(rows))).toMatchObject({ code: 0 });
    expect(Math.max(...sizes)).toBeLessThanOrEqual(5_000);
  });

  it("fails if a node loads a record between its claim and its commit", async () => {
    const target = await TestStore.with();
    const commit: Store["commit"] = (writes) => target.store.claim(writes).then(() => target.store.commit(writes));
    const { code, err } = await rollcallStore("import", target.module({ commit }), await exportOf(carts(1)));
    expect([code, err]).toEqual([1, expect.stringContaining('has loaded "0" in shop/cart')]);
  });

  it("refuses while a tenure is renewed, and continues when it no longer is", async () => {
    const target = await TestStore.with(tenure(0));
    const input = await exportOf(carts(1));
    let beat = 0;
    const peek: Store["peek"] = (ids) => target.put(tenure(++beat)).then(() => target.store.peek(ids));
    const { code, err } = await rollcallStore("import", target.module({ peek }), input);
    expect([code, await target.rows()]).toEqual([1, [tenure(beat)]]);
    expect(err).toContain("the node 10.0.0.7:7337 uses");
    expect(await rollcallStore("import", target.path, input)).toMatchObject({ code: 0 });
  });

  it("revokes the tenure of a node that is paused, so that it drops its actors when it goes on", async () => {
    const target = await TestStore.with(tenure(1));
    const { code } = await rollcallStore("import", target.path, await exportOf(carts(1)));
    expect([code, await target.store.peek?.([{ collection: "shop/$/tenures", key: "a" }])]).toEqual([0, [null]]);
  });

  it("fails if a node begins a tenure during the import", async () => {
    const target = await TestStore.with();
    const commit: Store["commit"] = (writes) => target.put(tenure(1)).then(() => target.store.commit(writes));
    const { code, err } = await rollcallStore("import", target.module({ commit }), await exportOf(carts(1)));
    expect([code, err]).toEqual([1, expect.stringContaining("the node 10.0.0.7:7337 uses")]);
  });
});

describe("the file of an import", () => {
  let small: Promise<Buffer> | undefined;
  const utf16 = (text: string) => Buffer.from(text, "utf16le");

  it.each<[string, (text: string) => string | Buffer]>([
    ["a byte order mark", (text) => `\ufeff${text}`],
    ["CRLF", (text) => text.replaceAll("\n", "\r\n")],
    ["blank lines", (text) => `\n${text.replaceAll("\n", " \n\t\n")}`],
    ["no final line break", (text) => text.trimEnd()],
    ["UTF-16", (text) => utf16(`\ufeff${text.replaceAll("\n", "\r\n")}`)],
    ["big-endian UTF-16", (text) => utf16(`\ufeff${text}`).swap16()],
  ])("may have %s", async (_, save) => {
    // The long state spans several chunks.
    const rows = [...ODD, row("shop/cart long", "🛒ü".repeat(100_001))];
    const target = await TestStore.with();
    await rollcallStore("import", target.path, Buffer.from(save(String(await exportOf(rows)))));
    expect(await target.rows()).toEqual(sorted(rows));
  });

  it.each<[string, (text: string) => string | Buffer, string]>([
    ["is empty", () => "", "is empty"],
    ["lacks its trailer", (text) => text.replace(/.*\n$/, ""), "truncated: it ends after line 3"],
    ["ends within a line", (text) => text.slice(0, text.indexOf("bob")), "line 3 is not a complete JSON value"],
    ["lacks a line", (text) => text.replace(/.*bob.*\n/, ""), "line 3 counts 2 records, but the file has 1"],
    ["repeats a line", (text) => text.replace(/.*bob.*\n/, "$&\n$&"), 'line 5 repeats "bob" in shop/cart'],
    ["is there twice", (text) => text + text, "line 5 follows the trailer"],
    ["lacks its header", (text) => text.replace(/.*\n/, ""), "line 1 is not the header"],
    ["is of a later release", (text) => text.replace('"format":1', '"format":2'), "Upgrade @rollcall/cli"],
    ["is compressed", (text) => gzipSync(text), "gunzip"],
    ["is in UTF-16 without a byte order mark", utf16, "line 1 is not"],
    ["is in Latin-1", (text) => Buffer.from(text, "latin1"), "line 2 is not valid UTF-8"],
    ["was converted twice", (text) => Buffer.from(text).toString("latin1"), "Its text was changed"],
    ["has an object as a state", (text) => text.replace('"ü"', "{}"), "line 2 needs a state"],
    ["has U+0000 in a key", (text) => text.replace("bob", "\\u0000"), "line 3 needs a key"],
    ["has a time as a string", (text) => text.replace('"at":7', '"at":"7"'), "line 3 needs alarms"],
    ["has a tenure", (text) => text.replace('"type":"cart"', '"type":"$/tenures"'), "line 2 has no type"],
    ["lists the identity", (text) => text.replace('["cart"]', '["cart","~identity"]'), "line 1 is a damaged header"],
  ])("is refused before anything is created if it %s", async (_, damage, why) => {
    small ??= exportOf([row("shop/cart ada", "ü"), row("shop/cart bob", "1", { due: 7 })]);
    const text = String(await small);
    const { path } = new TestStore();
    const { code, err } = await rollcallStore("import", path, "--create", Buffer.from(damage(text)));
    expect([code, err, existsSync(path)]).toEqual([1, expect.stringContaining(why), false]);
  });
});
