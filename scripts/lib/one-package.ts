import { copyFileSync, existsSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, posix } from "node:path";
import { SCOPE, type WorkspacePackage } from "./workspace.ts";

/** A whole text in quotes that names one of our packages, as in `from "@rollcall/core"`. */
const SPECIFIER = new RegExp(`(["'])(${SCOPE}[\\w/-]+)\\1`, "g");

/**
 * Copies the built packages into `dist` of the root, each into a folder with its short name. They import each other by
 * relative paths there, so that the root alone is a complete package.
 */
export function composePackage(root: string, packages: readonly WorkspacePackage[]): void {
  const destination = join(root, "dist");
  rmSync(destination, { recursive: true, force: true });
  const entries = entryFiles(packages);
  for (const { folder, shortName } of packages) {
    const built = join(root, folder, "dist");
    for (const path of globSync("**/*.{js,cjs,js.map,d.ts,d.cts}", { cwd: built })) {
      const file = posix.join(shortName, path.replaceAll("\\", "/"));
      const target = join(destination, file);
      mkdirSync(dirname(target), { recursive: true });
      const text = readFileSync(join(built, path), "utf8");
      writeFileSync(target, file.endsWith(".map") ? withSourcesInside(text) : withRelativeImports(text, file, entries));
    }
    const licences = join(root, folder, "THIRD-PARTY-LICENSES");
    if (existsSync(licences)) copyFileSync(licences, join(destination, shortName, "THIRD-PARTY-LICENSES"));
  }
  // The command reads its version here.
  const version = packages.find(({ shortName }) => shortName === "cli")?.manifest.version;
  writeFileSync(join(destination, "package.json"), `${JSON.stringify({ type: "module", version }, undefined, 2)}\n`);
}

/**
 * Replaces the names of our packages by relative paths.
 *
 * @param file path of the code below `dist`: `cluster/index.js`
 * @param entries the file of each entry point: `@rollcall/core` is in `core/index.js`
 */
function withRelativeImports(code: string, file: string, entries: ReadonlyMap<string, string>): string {
  return code.replaceAll(SPECIFIER, (text, quote: string, specifier: string) => {
    const entry = entries.get(specifier);
    if (entry === undefined) return text;
    const path = posix.relative(posix.dirname(file), file.endsWith(".cjs") ? entry.replace(/\.js$/, ".cjs") : entry);
    return `${quote}${path.startsWith(".") ? path : `./${path}`}${quote}`;
  });
}

/** Moves the sources of a map into the folder of their package, so that a stack trace says `dist/core/src/…`. */
function withSourcesInside(text: string): string {
  const map = JSON.parse(text) as { readonly sources: readonly string[] };
  return JSON.stringify({ ...map, sources: map.sources.map((source) => source.replace(/^\.\.\//, "")) });
}

function entryFiles(packages: readonly WorkspacePackage[]): ReadonlyMap<string, string> {
  const found = packages.flatMap(({ shortName, manifest }) =>
    Object.entries(manifest.exports ?? {}).flatMap(([subpath, target]): [string, string][] => {
      const built = typeof target === "string" ? target : (target.default ?? "");
      if (!built.startsWith("./dist/")) return [];
      return [[manifest.name + subpath.slice(1), posix.join(shortName, built.slice("./dist/".length))]];
    }),
  );
  return new Map(found);
}
