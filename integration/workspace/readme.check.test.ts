import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect, it } from "vitest";
import { adapterNames, REPOSITORY } from "../../scripts/lib/workspace.ts";

it("the README links to the README of every adapter", () => {
  const text = readFileSync(join(REPOSITORY, "README.md"), "utf8");
  expect(adapterNames().filter((name) => !text.includes(`]: adapters/${name}/README.md`))).toEqual([]);
});

it("each figure of the README stands on the page of measurements", () => {
  const read = (file: string) => readFileSync(join(REPOSITORY, file), "utf8");
  const numbersIn = (text: string): string[] => text.match(/\d+(?:[.,]\d+)*/g) ?? [];
  const lines = read("README.md").split("\n");
  const figures = lines.flatMap((text) => {
    const page = /docs\/reference\/measurements\.md/.exec(text)?.[0];
    return page === undefined ? [] : numbersIn(text).map((number) => ({ page, number }));
  });
  expect(figures.length).toBeGreaterThan(10);
  expect(figures.filter(({ number, page }) => !numbersIn(read(page)).includes(number))).toEqual([]);
});
