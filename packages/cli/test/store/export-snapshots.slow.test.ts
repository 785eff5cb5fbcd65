import { readdirSync, readFileSync } from "node:fs";
import { setTimeout } from "node:timers/promises";
import type { RecordId, Store, StoreSnapshot } from "@rollcall/core/store";
import { describe, expect, it } from "vitest";
import { type Row, rollcallStore, row, TestStore } from "../support/stores.js";

const wallet = (key: string, cents: number, sections = {}) =>
  row(`shop/wallet ${key}`, JSON.stringify({ format: 2, migrations: 0, values: { cents }, ...sections }));
const tenure = (beat: number) => row("shop/$/tenures a", JSON.stringify({ node: "shop@10.0.0.7:7337#1", beat }));
const BEFORE = [wallet("ada", 100), wallet("bob", 0)];
const AFTER = [wallet("ada", 0), wallet("bob", 100)];
const SENDING = [wallet("ada", 0, { sends: { "$entity.wallet.bob": { id: "c" } } }), wallet("bob", 0)];

const exporting = (where: string, ...more: string[]) => rollcallStore("export", where, "-s", "shop", ...more);
const statesOf = (rows: readonly Row[]) => rows.map(({ state }) => state);
const statesIn = (file: string) =>
  statesOf(
    file
      .trim()
      .split("\n")
      .slice(1, -1)
      .map((line) => JSON.parse(line)),
  );

/** A module of the store that runs `between` after an export has read ada, and before it reads bob. */
function pausing(source: TestStore, between: () => Promise<void>, hasSnapshots = true): string {
  const paused = (read: StoreSnapshot["read"]) => async (ids: readonly RecordId[]) => {
    if (ids.some(({ key }) => key === "bob")) await between();
    return await read(ids);
  };
  const snapshot: Store["snapshot"] = async () => {
    if (!hasSnapshots) return undefined;
    const opened = (await source.store.snapshot()) as StoreSnapshot;
    return { ...opened, read: paused(opened.read) };
  };
  return source.module({ read: paused(source.store.read), snapshot });
}

describe("an export of a store with snapshots", () => {
  it("has all records from one moment", async () => {
    const source = await TestStore.with(...BEFORE);
    const { code, out } = await exporting(pausing(source, () => source.put(...AFTER)));
    expect([code, statesIn(out)]).toEqual([0, statesOf(BEFORE)]);
  });

  it("has the records that were deleted after that moment, even if their type has no others", async () => {
    const source = await TestStore.with(...BEFORE);
    const snapshot = async () => {
      const opened = await source.store.snapshot();
      await source.put(...BEFORE.map((each) => ({ ...each, state: null, isLast: true })));
      return opened;
    };
    const { code, out } = await exporting(source.module({ snapshot }));
    expect([code, statesIn(out), await source.store.collections()]).toEqual([0, statesOf(BEFORE), []]);
  });

  it("has no warning of sends while a node runs", async () => {
    const source = await TestStore.with(...SENDING, tenure(1));
    const { code, err } = await exporting(pausing(source, () => source.put(tenure(2))));
    expect([code, err]).toEqual([0, expect.stringMatching(/^Exported 2 records/)]);
  });

  /** The money moves, and the first snapshot is lost. */
  const interrupted = (source: TestStore) => {
    let reads = 0;
    return pausing(source, async () => {
      if (++reads > 1) return;
      await source.put(...AFTER);
      throw new Error("the connection was lost");
    });
  };

  it("begins its file again on a new snapshot after an interruption", async () => {
    const source = await TestStore.with(...BEFORE);
    const { code } = await exporting(interrupted(source), "--file", source.file, "--wait", "30");
    expect([code, statesIn(readFileSync(source.file, "utf8"))]).toEqual([0, statesOf(AFTER)]);
    expect(readdirSync(source.folder).filter((name) => name.includes("partial"))).toEqual([]);
  });

  it("outlasts a second interruption that comes after the first wait has ended", async () => {
    const source = await TestStore.with(...BEFORE);
    let reads = 0;
    const module = pausing(source, async () => {
      if (++reads === 2) await setTimeout(1_100);
      if (reads <= 2) throw new Error("the connection was lost");
    });
    expect(await exporting(module, "--file", source.file, "--wait", "1")).toMatchObject({ code: 0 });
  });

  it("fails after an interruption if it writes to a pipe, and an import refuses its output", async () => {
    const { code, out } = await exporting(interrupted(await TestStore.with(...BEFORE)), "--wait", "30");
    const imported = await rollcallStore("import", new TestStore().path, "--create", Buffer.from(out));
    expect([code, imported.code]).toEqual([1, 1]);
  });

  it("does not wait for a store that has never responded", async () => {
    const source = await TestStore.with(...BEFORE);
    const module = source.module({ snapshot: () => Promise.reject(new Error("refused")) });
    const { code, err } = await exporting(module, "--file", source.file, "--wait", "30");
    expect([code, err]).toEqual([1, expect.not.stringContaining("Waiting")]);
  });
});

describe("an export of a store without snapshots", () => {
  it.each([
    ["renews its tenure", [tenure(1)], tenure(2)],
    ["starts", [], tenure(1)],
    ["stops", [tenure(1)], { ...tenure(1), state: null }],
  ])("fails and keeps the earlier file if it meets sends while a node %s", async (_, tenures, later) => {
    const source = await TestStore.with(...SENDING, ...tenures);
    await exporting(source.path, "--file", source.file);
    const earlier = readFileSync(source.file);
    const module = pausing(source, () => source.put(later), false);
    const { code, err } = await exporting(module, "--file", source.file);
    expect([code, err, readFileSync(source.file)]).toEqual([1, expect.stringContaining("has no snapshots"), earlier]);
  });

  it.each([
    ["have stopped", []],
    ["have crashed", [tenure(1)]],
  ])("has the sends of nodes that %s, and changes no tenure", async (_, tenures) => {
    const source = await TestStore.with(...SENDING, ...tenures);
    const rows = await source.rows();
    const { code, err, out } = await exporting(source.module({}));
    expect([code, err, statesIn(out)]).toEqual([0, expect.not.stringContaining("Warning"), statesOf(SENDING)]);
    expect(await source.rows()).toEqual(rows);
  });

  it("works beside a node if it meets no sends", async () => {
    const source = await TestStore.with(...BEFORE, tenure(1));
    expect(await exporting(pausing(source, () => source.put(tenure(2)), false))).toMatchObject({ code: 0 });
  });
});
