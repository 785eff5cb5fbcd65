import { mkdirSync, readFileSync, renameSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { examplesIn } from "../../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";

/**
 * Writes an example of a guide into a module that tests can import.
 *
 * @param page its path from `docs`, without `.md`
 * @param marker a text that only this example has
 * @returns the path of the module
 */
export function exampleModule(page: string, marker: string): string {
  const examples = examplesIn(readFileSync(join(REPOSITORY, `docs/${page}.md`), "utf8"));
  const index = examples.findIndex(({ code }) => code.includes(marker));
  const example = examples[index];
  if (example === undefined) throw new Error(`${page}.md has no example with ${marker}.`);
  // Other examples of the page can import one that begins with its name.
  const name = /^\/\/ ([\w.-]+\.ts)$/m.exec(example.code)?.[1] ?? `${index}.ts`;
  const folder = join(REPOSITORY, "integration/.cache/guide", page.replaceAll(/[./]+/g, "-"));
  mkdirSync(folder, { recursive: true });
  const file = join(folder, name);
  // Another process may import the module at this moment, and must not find half of it.
  const draft = `${file}.${process.pid}`;
  writeFileSync(draft, example.code);
  renameSync(draft, file);
  return file;
}
