import { readFileSync } from "node:fs";
import { describe, expect, it } from "vitest";
import { DOWNING_DEFAULTS } from "../../src/downing/downing-options.js";
import {
  downAll,
  keepMajority,
  keepOldest,
  leaseMajority,
  staticQuorum,
  timeoutDowning,
} from "../../src/downing/index.js";
import { inSituation } from "./support/situation.js";

const page = readFileSync(new URL("../../../../docs/discovery/without-a-backend.md", import.meta.url), "utf8");

/** The rows of the table below a heading of the page, as arrays of cells, without the header. */
function table(heading: string): string[][] {
  const section = page.split(/^#+ /m).find((text) => text.startsWith(`${heading}\n`)) ?? "";
  const [, , ...rows] = section.split("\n").filter((line) => line.startsWith("|"));
  return rows.map((row) =>
    row
      .split("|")
      .slice(1, -1)
      .map((cell) => cell.trim()),
  );
}

describe("the page about downing", () => {
  const rows = table("Which side survives").map(([situation = "", ...survivors]) => {
    const nodes = new Set(situation.replace(/:.*/, "").match(/\d+/g)).size;
    return { situation: situation.replaceAll("`", ""), survivors, size: Math.floor(nodes / 2) + 1 };
  });

  it("the page has the table", () => expect(rows.length).toBeGreaterThan(20));

  it.each(rows)("the documented side survives: $situation", ({ situation, survivors, size }) => {
    const strategies = [
      timeoutDowning(),
      keepMajority(),
      staticQuorum({ size }),
      keepOldest(),
      downAll(),
      leaseMajority(),
    ];
    expect(strategies.map((strategy) => inSituation(situation, strategy).run(60_000).survivors)).toEqual(survivors);
  });

  it("the page has the defaults of the strategies", () => {
    const documented: Record<string, Record<string, unknown>> = {};
    for (const [strategy = "", option = "", value = ""] of table("Options")) {
      if (value.startsWith("none")) continue;
      const name = strategy.replaceAll("`", "");
      documented[name] = { ...documented[name], [/`(\w+)`/.exec(option)?.[1] ?? ""]: JSON.parse(value) };
    }
    expect(documented).toEqual(DOWNING_DEFAULTS);
  });
});
