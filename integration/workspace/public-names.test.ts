import { expect, it } from "vitest";
import { differences } from "../../scripts/lib/public-names.ts";

it("a name that moves to another entry, or stops being a value, differs from its list", () => {
  const listed = "# A note.\n\n[@rollcall/a]\nNode\nstays\nmoves\n\n[@rollcall/a/b]\nother\n";
  const exported = "# A note.\n\n[@rollcall/a]\ntype Node\nstays\n\n[@rollcall/a/b]\nmoves\nother\n";
  expect(differences(listed, listed)).toEqual([]);
  expect(differences(listed, exported)).toEqual([
    "@rollcall/a: type Node is new",
    "@rollcall/a/b: moves is new",
    "@rollcall/a: Node is gone",
    "@rollcall/a: moves is gone",
  ]);
});
