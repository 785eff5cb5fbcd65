import { readFileSync } from "node:fs";
import { SourceMap, type SourceMapPayload, type SourceMapping } from "node:module";
import { basename, dirname, join } from "node:path";
import { describe, expect, it } from "vitest";
import { REPOSITORY, readJson } from "../../scripts/lib/workspace.ts";
import { filesIn, PACKED, unpacked } from "./packed-packages.ts";

/** The script of the demonstration's page runs in a browser, and the module with SQLite's thread is one string. */
const WITHOUT_MAP = /^(packages\/cli\/dist\/demo\/rooms\/page\/|adapters\/sqlite\/dist\/thread\/text\.js$)/;
/** The build writes the management page into this module, so its source is not the file of the repository. */
const GENERATED = "packages/management/src/page/text.ts";
/** Words that the compilers keep. esbuild turns some regular expressions into `new RegExp`. */
const WORDS = /\bthrow |\bnew (?!RegExp)[A-Z]|\bthis\.#|(?<=\w\.)[a-z]\w*(?=\()/g;

describe.each(PACKED)("the source maps of $manifest.name", (pkg) => {
  const folder = unpacked(pkg);
  const files = filesIn(pkg);
  const read = (file: string) => readFileSync(join(folder, file), "utf8");
  const modules = files.filter((file) => /^dist\/.+\.js$/.test(file) && !WITHOUT_MAP.test(`${pkg.folder}/${file}`));

  it("exist for each ES module, and no file names a map that is missing", () => {
    expect(files.filter((file) => file.endsWith(".map")).sort()).toEqual(modules.map((file) => `${file}.map`).sort());
    for (const file of files.filter((name) => /^dist\/.+\.c?js$/.test(name))) {
      const named = /^\/\/# sourceMappingURL=(.*)$/m.exec(read(file))?.[1];
      expect(named, file).toBe(modules.includes(file) ? `${basename(file)}.map` : undefined);
    }
  });

  it("contain the sources of the repository, under relative paths", () => {
    for (const file of modules) {
      const { sources, sourcesContent, sourceRoot = "" } = readJson<SourceMapPayload>(join(folder, `${file}.map`));
      expect(sourceRoot, file).toBe("");
      for (const [index, source] of sources.entries()) {
        expect(source, file).toMatch(/^\.\.\//);
        const path = join(pkg.folder, dirname(file), String(source));
        if (path === join(GENERATED)) continue;
        expect(sourcesContent?.[index], path).toBe(readFileSync(join(REPOSITORY, path), "utf8"));
      }
    }
  });

  it("lead from each throw, new, private field and method call to the same word in the source", () => {
    const wrong = modules.flatMap((file) => misplacedWords(read(file), readJson(join(folder, `${file}.map`)), file));
    expect(wrong).toEqual([]);
  });
});

/** The places in a module at which the map points to other code. An edit after the compiler has run causes them. */
function misplacedWords(code: string, payload: SourceMapPayload, file: string): string[] {
  const map = new SourceMap(payload);
  const sources = new Map(payload.sources.map((source, index) => [source, payload.sourcesContent[index]?.split("\n")]));
  return code.split("\n").flatMap((text, line) =>
    [...text.matchAll(WORDS)].flatMap(({ 0: word, index }) => {
      // Comments and strings have no mappings of their own.
      if (/^\s*\/?\*|\/\/|["'`]/.test(text.slice(0, index))) return [];
      const { generatedLine, originalSource, originalLine, originalColumn } = map.findEntry(
        line,
        index,
      ) as SourceMapping;
      // The helpers that the compilers add for `using` have no source.
      if (generatedLine !== line) return [];
      const original = sources.get(originalSource)?.[originalLine]?.slice(originalColumn);
      return original?.startsWith(word) ? [] : [`${file}:${line + 1}: ${text.trim()} leads to ${original}`];
    }),
  );
}
