import { styleText } from "node:util";
import { count, enumerate, indent, milliseconds, seconds } from "@rollcall/core/internal";
import { describe, expect, it } from "vitest";
import { columns } from "../../src/terminal/text.js";

describe("the text functions", () => {
  it("enumerate puts commas and an `and` between the parts", () => {
    expect([[], ["A"], ["A", "B"], ["A", "B", "C"]].map((parts) => enumerate(parts))).toEqual([
      "",
      "A",
      "A and B",
      "A, B and C",
    ]);
  });

  it("count uses the singular or the plural", () => {
    expect([count(0, "node"), count(1, "node"), count(1_024, "node")]).toEqual(["0 nodes", "1 node", "1,024 nodes"]);
    expect([count(1, "process", "processes"), count(2, "process", "processes")]).toEqual(["1 process", "2 processes"]);
  });

  it("seconds rounds to hundredths", () => {
    expect([0, 4.9, 71, 12_300].map(seconds)).toEqual(["0.00 s", "0.00 s", "0.07 s", "12.30 s"]);
  });

  it("milliseconds rounds to whole milliseconds", () => {
    expect([0, 3.6, 1_004.9].map(milliseconds)).toEqual(["0 ms", "4 ms", "1,005 ms"]);
  });

  it("columns ignores styles when it aligns cells", () => {
    const red = styleText("red", "abc", { validateStream: false });
    expect(columns([["a", "b"], [red, "d"], ["e"]])).toEqual(["a    b", `${red}  d`, "e"]);
  });

  it("indent leaves empty lines empty", () => {
    expect(indent("a\n\nb\n", "  ")).toBe("  a\n\n  b\n");
  });
});
