/**
 * Bundles each package that every node loads, and each backend for a server, into few files. `tsc -b` writes the types.
 * Also writes the page of `@rollcall/management`, and the thread of `@rollcall/sqlite`, into their code.
 *
 * Loading a module costs about half a millisecond and 100 kB. A node needs over a hundred source files, and each of
 * these backends has 20 to 45. The bundles are not minified. Core is not copied into other bundles, so adapters and
 * cluster share it. See docs/internals/build.md.
 */
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { build, type Plugin } from "esbuild";
import { BUNDLED } from "./lib/dependency-rules.ts";
import { buildPage, buildSqliteThread } from "./lib/embedded.ts";
import { entryPoints, REPOSITORY, workspacePackages } from "./lib/workspace.ts";

const PACKAGES: ReadonlySet<string> = new Set([
  ...["core", "join", "swim", "membership", "actors", "cluster", "management"].map((name) => `packages/${name}`),
  ...["consul", "etcd", "kubernetes", "mongodb", "mysql", "postgres"].map((name) => `adapters/${name}`),
]);

const page = await buildPage();

for (const pkg of workspacePackages()) {
  if (!PACKAGES.has(pkg.folder)) continue;
  const folder = join(REPOSITORY, pkg.folder);
  // Chunk names contain a hash, so an earlier build leaves files behind.
  rmSync(join(folder, "dist/chunks"), { recursive: true, force: true });
  const { metafile } = await build({
    absWorkingDir: folder,
    entryPoints: entryPoints(pkg).map(([, source]) => source),
    outdir: "dist",
    chunkNames: "chunks/[name]-[hash]",
    // A CommonJS file stays a file of its own, so that its `require` runs on demand.
    loader: { ".cjs": "copy" },
    assetNames: "chunks/[name]-[hash].lazy",
    bundle: true,
    // Makes chunks of what several entries share, and of what `import()` loads.
    splitting: true,
    format: "esm",
    platform: "node",
    target: "node26",
    packages: "external",
    legalComments: "none",
    sourcemap: true,
    metafile: true,
    logLevel: "warning",
    plugins: [bundled(), page],
  });
  // The source maps are already written, so these edits must not move code to another line or column.
  for (const file of Object.keys(metafile.outputs)) {
    if (!file.endsWith(".js")) continue;
    const path = join(folder, file);
    writeFileSync(path, withAsciiDocstrings(withClassNames(readFileSync(path, "utf8"))));
  }
}

await buildSqliteThread();

/**
 * esbuild writes `var A = class _A` for a class that refers to itself, and errors would show that name. Its option
 * `keepNames` would also name each closure when it is created, which slows calls down. A space takes the place of the `_`.
 */
function withClassNames(code: string): string {
  const names = [...code.matchAll(/^var (\w+) = class _\1 /gm)].map(([, name]) => name);
  return names.length === 0 ? code : code.replaceAll(new RegExp(`\\b_(${names.join("|")})\\b`, "g"), " $1");
}

/** esbuild escapes strings, but not comments. With one `…` in a file, V8 keeps two bytes for each of its characters. */
function withAsciiDocstrings(code: string): string {
  return code.replaceAll(/^ *\/?\*.*….*$/gm, (line) => line.replaceAll("…", "..."));
}

/** Makes esbuild include the few packages of `BUNDLED`. All others stay external. */
function bundled(): Plugin {
  return {
    name: "bundled dependencies",
    setup({ onResolve }) {
      onResolve({ filter: /^[^.]/ }, ({ path }) => {
        const file = BUNDLED.get(path);
        if (file !== undefined) return { path: join(REPOSITORY, "node_modules", path, file) };
        // A subpath is taken as a file, not through `exports`. The variants for Node.js there import built-in modules,
        // and such an import moves to the top of the chunk, where it costs every node.
        const isSubpath = [...BUNDLED.keys()].some((name) => path.startsWith(`${name}/`));
        return isSubpath ? { path: join(REPOSITORY, "node_modules", path) } : undefined;
      });
    },
  };
}
