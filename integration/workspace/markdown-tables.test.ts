import { describe, expect, it } from "vitest";
import { withCells, withPart } from "../../scripts/lib/markdown-tables.ts";

const TABLE = "| code | meaning | advice |\n|---|---|---|\n| `A` | old | by hand |\n";

describe("a generated table", () => {
  it("gets the cells of the code, and keeps those written by hand", () => {
    expect(withCells("a.md", TABLE, new Map([["A", ["new"]]]))).toBe(TABLE.replace("old", "new"));
  });

  it("gets a row for each new name, beside the name that is next to it in the code", () => {
    const rows = new Map(["first", "B", "next", "A"].map((name) => [name, ["x"]]));
    expect(withCells("a.md", "| `A` | x |\n\n| `B` | x |\n", rows)).toBe(
      "| `A` | x |\n\n| `first` | x |\n| `B` | x |\n| `next` | x |\n",
    );
  });

  it("asks for a new row if one of its cells is written by hand", () => {
    const rows = new Map(["A", "B"].map((name) => [name, ["new"]]));
    expect(() => withCells("a.md", TABLE, rows)).toThrow("a.md needs a row for B");
  });

  it("must have no row for a name that the code does not have", () => {
    expect(() => withCells("a.md", TABLE, new Map())).toThrow("a.md lists A, which does not exist");
  });

  it("changes nothing outside of its section", () => {
    expect(withPart("## A\na\n## B\na\n", "## A\n", "\n## ", () => "b")).toBe("## A\nb\n## B\na\n");
  });
});
