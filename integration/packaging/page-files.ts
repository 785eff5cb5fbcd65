import { readFileSync } from "node:fs";
import { join } from "node:path";
import { expect } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

/** The example of a page of the guide that begins with the name of its file. */
export function fileOfPage(page: string, name: string): string {
  const examples = examplesIn(readFileSync(join(REPOSITORY, `docs/${page}.md`), "utf8"));
  const example = examples.find(({ code }) => code.startsWith(`// ${name}\n`));
  if (example === undefined) throw new Error(`The page ${page} has no file ${name}.`);
  return example.code;
}

/** Fails the test if the code lacks one of the keys of `changes`. */
export function replaced(code: string, changes: Readonly<Record<string, string>>): string {
  return Object.entries(changes).reduce((changed, [from, to]) => {
    expect(changed).toContain(from);
    return changed.replaceAll(from, to);
  }, code);
}
