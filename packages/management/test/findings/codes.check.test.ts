import { readFile } from "node:fs/promises";
import { expect, it } from "vitest";
import { FINDING_CODES } from "../../src/findings/codes.js";

it("the reference lists each code of a finding, and no other", async () => {
  const page = await readFile(new URL("../../../../docs/reference/codes.md", import.meta.url), "utf8");
  const section = page.split(/^## /m).find((text) => text.startsWith("Finding codes\n"));
  expect(section?.match(/(?<=^\| \[?`)\w+/gm)?.sort()).toEqual(FINDING_CODES.toSorted());
});
