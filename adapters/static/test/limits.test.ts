import { mkdtempDisposableSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { ListBudget } from "@rollcall/core/adapter";
import { describe, expect, it, vi } from "vitest";
import { readYaml } from "../src/formats/yaml-list.js";
import { staticDiscovery } from "../src/index.js";
import { looksCutOff } from "../src/list-file.js";
import { parseLines, someReadable } from "../src/node-list.js";
import { read } from "./read-file.js";

const tooLarge = (maxBytes: number) => ({
  code: "MISCONFIGURED",
  retryable: true,
  adapter: expect.stringContaining("static("),
  message: expect.stringMatching(new RegExp(`larger than maxBytes \\(${maxBytes}\\).*raise maxBytes`)),
});

/** A list of one node, with so many bytes. */
const ofBytes = (host: string, bytes: number) => `${`${host}:1`.padEnd(bytes - 1)}\n`;

describe("the option maxBytes", () => {
  it("a file may have maxBytes, and not one byte more", async () => {
    expect((await read("nodes", ofBytes("a", 1000), { maxBytes: 1000 })).listed).toBe("a:1");
    await expect(read("nodes", ofBytes("a", 1001), { maxBytes: 1000 })).rejects.toMatchObject(tooLarge(1000));
  });

  async function lookUpPattern(...sizes: number[]) {
    using folder = mkdtempDisposableSync(join(tmpdir(), "rollcall-static-"));
    for (const [index, size] of sizes.entries())
      writeFileSync(join(folder.path, `${index}`), ofBytes(`n${index}`, size));
    const report = vi.fn();
    const discovery = staticDiscovery({ file: join(folder.path, "*"), maxBytes: 1000, settleMs: 1 });
    const { length } = await discovery.lookup({ report });
    return { length, problems: report.mock.calls.flat() };
  }

  it("the files of a pattern may have maxBytes together, and not one byte more", async () => {
    expect(await lookUpPattern(500, 500)).toEqual({ length: 2, problems: [] });
    await expect(lookUpPattern(1000, 10)).rejects.toMatchObject(tooLarge(1000));
  });

  it("a file of a pattern that is too large by itself is reported, and the others are listed", async () => {
    expect(await lookUpPattern(1001, 500)).toMatchObject({ length: 1, problems: [tooLarge(1000)] });
  });

  it("all files of a pattern are listed if there are more than are read at once", async () => {
    expect(await lookUpPattern(...Array(65).fill(10))).toEqual({ length: 65, problems: [] });
  });
});

describe("the limits of a list", () => {
  /** Makes each entry and each value so large that only two fit into a list. */
  function twoAtMost() {
    const { spend } = ListBudget.prototype;
    const sizes: Record<string, number> = { entries: 50_000, values: 750_000 };
    return vi.spyOn(ListBudget.prototype, "spend").mockImplementation(function (this: ListBudget, what, count = 1) {
      spend.call(this, what, count * (sizes[what] ?? 1));
    });
  }

  const refusal = { code: "MISCONFIGURED", message: expect.stringMatching(/is not usable: the list has more than/) };

  it("JSON with too many values is refused, and is not taken for a file that is still written", async () => {
    using _ = twoAtMost();
    const text = '["a:1", "b:1", "c:1"]';
    expect(looksCutOff(text, { name: "static", file: "nodes" })).toBe(false);
    await expect(read("nodes", text)).rejects.toMatchObject(refusal);
  });

  it("the files of a pattern share the limits, including the last instances of a broken file", async () => {
    using _ = twoAtMost();
    using folder = mkdtempDisposableSync(join(tmpdir(), "rollcall-static-"));
    const discovery = staticDiscovery({ file: join(folder.path, "*"), settleMs: 1 });
    const after = (name: string, text: string) => {
      writeFileSync(join(folder.path, name), text);
      return discovery.lookup();
    };
    expect(await after("a", "a:1\na:2\n")).toHaveLength(2);
    await expect(after("b", "b:1\n")).rejects.toMatchObject(refusal);
    expect(await after("b", "# none\n")).toHaveLength(2);
    expect(await after("a", "{\n")).toHaveLength(2);
    await expect(after("b", "b:1\n")).rejects.toMatchObject(refusal);
  });
});

describe("long texts", () => {
  it("a text is given up if its first thousand entries are invalid, and the error names the first", () => {
    const entries = (...texts: string[]) => texts.map((entry, index) => ({ entry, where: `line ${index + 1}` }));
    const reading = (...texts: string[]) => someReadable(entries(...texts), { name: "static(x)" }, () => {});
    const words = (count: number) => Array<string>(count).fill("word");
    expect(reading(...words(999), "a:1", "b:1")).toHaveLength(2);
    expect(() => reading(...words(1000), "a:1")).toThrow(/first 1000 entries are invalid; line 1: /);
  });

  it("a header row counts only among the first hundred lines", () => {
    const below = (count: number) =>
      parseLines(`${"notes\n".repeat(count)}port,host\n1,10.0.0.7\n`).map(({ entry }) => entry);
    expect(below(99)).toContain("10.0.0.7:1");
    expect(below(100)).not.toContain("10.0.0.7:1");
  });

  it("a line of more than 65,536 characters is no header row", () => {
    const first = (length: number) => parseLines(`${"port,host,".padEnd(length, "x")}\n1,10.0.0.7\n`)[0]?.entry;
    expect([first(65_536), first(65_537)]).toEqual(["10.0.0.7:1", "port"]);
  });

  /** What the reading spends of its budget, by kind. */
  async function spent(reading: (budget: ListBudget) => unknown) {
    const budget = new ListBudget();
    const spend = vi.spyOn(budget, "spend");
    await reading(budget);
    const sums: Record<string, number> = {};
    for (const [kind, count = 1] of spend.mock.calls) sums[kind] = (sums[kind] ?? 0) + count;
    return sums;
  }

  it("each entry of lines and tables counts against the limits of a list", async () => {
    expect(await spent((budget) => parseLines("a:1, b:1 c:1\n", undefined, budget))).toEqual({ entries: 3, values: 3 });
    expect(await spent((budget) => parseLines("host,port\na,1\nb,1\n", undefined, budget))).toEqual({ entries: 2 });
  });

  it("a long YAML string counts as several tokens, and as more in double quotes", async () => {
    const tokens = async (text: string) => (await spent((budget) => readYaml(text, budget)))["YAML tokens"] as number;
    const [short, long] = [await tokens("'x'"), "x".repeat(320)];
    expect([await tokens(`'${long}'`), await tokens(`"${long}"`)]).toEqual([short + 10, short + 70]);
  });
});
