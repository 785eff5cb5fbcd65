/** Programs that packages contain as strings, so that they need no file and survive bundlers. */
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { build, type Plugin } from "esbuild";
import { REPOSITORY } from "./workspace.ts";

const PACKAGE = join(REPOSITORY, "packages/management");
const SOURCES = join(PACKAGE, "src/page/client");

/**
 * Makes the page of `@rollcall/management`: one text with its script and its style. Also writes it to a file, for tests
 * that run on the sources.
 *
 * @returns the plugin that puts the page into the bundle, in place of the module `page/text.ts`
 */
export async function buildPage(): Promise<Plugin> {
  const [script, style] = await Promise.all(["main.ts", "page.css"].map(minified));
  const html = readFileSync(join(SOURCES, "page.html"), "utf8")
    .replace("<script></script>", () => `<script>${script}</script>`)
    .replace("<style></style>", () => `<style>${style}</style>`);
  write(join(REPOSITORY, ".cache/page.html"), html);
  const contents = `const text = ${JSON.stringify(html)};\nexport const pageText = () => text;\n`;
  return {
    name: "page",
    setup({ onLoad }) {
      onLoad({ filter: /management[\\/]src[\\/]page[\\/]text\.ts$/ }, () => ({ contents }));
    },
  };
}

/**
 * Makes the script of the thread of `@rollcall/sqlite`. Writes it as the module `thread/text.js`, which replaces the one
 * that `tsc -b` has written, and as a file for tests that run on the sources.
 */
export async function buildSqliteThread(): Promise<void> {
  const { outputFiles } = await build({
    absWorkingDir: join(REPOSITORY, "adapters/sqlite"),
    entryPoints: ["src/thread/main.ts"],
    bundle: true,
    write: false,
    format: "cjs",
    platform: "node",
    target: "node26",
    logLevel: "warning",
  });
  const [{ text = "" } = {}] = outputFiles;
  const module = `export const threadText = () => ${JSON.stringify(text)};\n`;
  write(join(REPOSITORY, "adapters/sqlite/dist/thread/text.js"), module);
  // This source map describes the module that was replaced.
  rmSync(join(REPOSITORY, "adapters/sqlite/dist/thread/text.js.map"), { force: true });
  write(join(REPOSITORY, ".cache/sqlite-thread.js"), text);
}

function write(file: string, text: string): void {
  mkdirSync(dirname(file), { recursive: true });
  writeFileSync(file, text);
}

/** @throws Error if it could end the element that will contain it */
async function minified(file: string): Promise<string> {
  const { outputFiles } = await build({
    entryPoints: [join(SOURCES, file)],
    bundle: true,
    alias: { "@rollcall/core/internal": join(REPOSITORY, "packages/core/src/text/words.ts") },
    minify: true,
    write: false,
    format: "iife",
    target: ["chrome123", "firefox120", "safari17.5"],
    legalComments: "none",
    logLevel: "warning",
  });
  const [{ text = "" } = {}] = outputFiles;
  if (/<\/(script|style)|<!--/i.test(text)) throw new Error(`${file} contains the end of its own element.`);
  return text.trim();
}
