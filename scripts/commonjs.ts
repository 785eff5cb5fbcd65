/**
 * Writes a CommonJS twin beside each built module that an entry point loads, and the types for `require`. Only loaders
 * that cannot `require` an ES module use the twins, such as Jest.
 *
 * Node.js itself loads the ES modules, also with `require()`, so that a process has one copy of each package. It could
 * load a dual package twice. In exchange, no module may have a top-level `await`.
 */
import { globSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { basename, join } from "node:path";
import { type BuildOptions, build, type Plugin } from "esbuild";
import { entryPoints, REPOSITORY, workspacePackages } from "./lib/workspace.ts";

const COMMON = {
  absWorkingDir: REPOSITORY,
  bundle: true,
  platform: "node",
  logLevel: "warning",
} satisfies BuildOptions;

const packages = workspacePackages();
/** Relative to the root, without an extension: `packages/core/dist/index`. */
const entries = packages.flatMap((pkg) =>
  entryPoints(pkg).map(([, source]) => `${pkg.folder}/${source.replace(/^src\/(.+)\.ts$/, "dist/$1")}`),
);

// Chunks and renamed sources leave files behind.
for (const { folder } of packages) {
  const twins = globSync(`${folder}/dist/**/*.{cjs,d.cts}`, { cwd: REPOSITORY, exclude: ["**/*.lazy.cjs"] });
  for (const file of twins) rmSync(join(REPOSITORY, file));
}

await build({
  ...COMMON,
  entryPoints: await loadedBy(entries),
  outbase: ".",
  outdir: ".",
  outExtension: { ".js": ".cjs" },
  format: "cjs",
  target: "node26",
  // Every installation contains the twins, and few load them. Stack traces keep their names.
  minify: true,
  keepNames: true,
  // Jest has no `import()` without a flag of Node.js.
  supported: { "dynamic-import": false },
  plugins: [twins()],
});

// The declarations exist once, so a class is the same type in both kinds of module.
for (const entry of entries) {
  const reason = "TypeScript with `module: node16` does not know that Node.js can require an ES module.";
  const types = `// @ts-ignore ${reason}\nexport * from "./${basename(entry)}.js";\n`;
  writeFileSync(join(REPOSITORY, `${entry}.d.cts`), types);
}

/** The entry points and all modules of their packages that they import. Commands and child processes need no twin. */
async function loadedBy(modules: readonly string[]): Promise<string[]> {
  const { metafile } = await build({
    ...COMMON,
    entryPoints: modules.map((module) => `${module}.js`),
    outdir: "unused",
    format: "esm",
    packages: "external",
    ignoreAnnotations: true,
    metafile: true,
    write: false,
  });
  return Object.keys(metafile.inputs).filter((file) => file.endsWith(".js"));
}

/** Converts each module alone, so that it keeps its place beside the files that it reads. */
function twins(): Plugin {
  return {
    name: "twins",
    setup({ onLoad, onResolve }) {
      onResolve({ filter: /./ }, ({ kind, path }) => {
        if (kind === "entry-point") return undefined;
        return { path: path.startsWith(".") ? path.replace(/\.js$/, ".cjs") : path, external: true };
      });
      onLoad({ filter: /\.js$/ }, ({ path }) => {
        const url = 'process.getBuiltinModule("node:url").pathToFileURL(__filename).href';
        return { contents: readFileSync(path, "utf8").replaceAll("import.meta.url", url) };
      });
    },
  };
}
