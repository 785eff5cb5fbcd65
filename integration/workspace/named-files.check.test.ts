/** Messages, comments and tests name pages and examples. A test that needs one would miss it only when it runs. */
import { readFileSync } from "node:fs";
import { join, posix } from "node:path";
import { expect, it } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { troubleWith } from "../../scripts/lib/link-check.ts";
import { filesOf, REPOSITORY } from "../../scripts/lib/workspace.ts";

const read = (file: string) => readFileSync(join(REPOSITORY, file), "utf8");
/** The tests of the scripts make up their pages, and those of the last release read that release's manual. */
const sources = filesOf(REPOSITORY, "{packages,adapters,integration,examples}/**/*.{ts,yaml}")
  .filter((file) => !/^integration\/(workspace|released)\//.test(file))
  .map((file) => ({ file, text: read(file) }));

it("each page and heading of the manual that a source or a test names exists", () => {
  // The build writes `docs/adapters`.
  const named = sources.flatMap(({ file, text }) =>
    Array.from(text.matchAll(/\bdocs\/(?!adapters\/)[\w-]+\/[\w-]+\.md(#[\w-]+)?/g), ([target]) => ({ file, target })),
  );
  const problems = named.flatMap(({ file, target }) => {
    const trouble = troubleWith(REPOSITORY, "README.md", target);
    return trouble === undefined ? [] : `${file}: ${target} ${trouble}`;
  });
  expect(named).not.toEqual([]);
  expect(problems).toEqual([]);
});

it("each example that a test takes from a page is on that page", () => {
  const taken = sources.flatMap(({ file, text }) =>
    Array.from(text.matchAll(/\bexampleModule\("([^"]+)", (["'])([^\\\n]+?)\2\)/g), ([, page, , marker = ""]) => ({
      file,
      page: posix.normalize(`docs/${page}.md`),
      marker,
    })),
  );
  expect(taken).not.toEqual([]);
  expect(taken.filter(({ marker, page }) => !examplesIn(read(page)).some(({ code }) => code.includes(marker)))).toEqual(
    [],
  );
});
