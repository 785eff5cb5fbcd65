import { join } from "node:path";
import { pathToFileURL } from "node:url";
import { build } from "esbuild";
import { fromSources, WITH_REQUIRE } from "./from-sources.ts";
import { type Cells, withCells, withPart } from "./markdown-tables.ts";
import { REPOSITORY, SCOPE, workspacePackages } from "./workspace.ts";

/** The pages with tables whose source is the code or a manifest, as they have to be. */
export async function generatedTables(read: (file: string) => string): Promise<{ file: string; text: string }[]> {
  const { conformance, errorCodes, metrics } = await tablesInCode();
  const pages: Record<string, (text: string, file: string) => string> = {
    "docs/reference/codes.md": (text, file) =>
      Object.entries(errorCodes).reduce((page, [heading, codes]) => {
        const rows = new Map(Object.entries(codes).map(([code, meaning]) => [code, [meaning]]));
        return withPart(page, `\n## ${heading}\n`, "\n## ", (part) => withCells(`${file}, ${heading},`, part, rows));
      }, text),
    "docs/reference/metrics.md": (text, file) =>
      withPart(text, "\n### Nodes\n", "\n## ", (part) => withCells(file, part, metrics)),
    "docs/start/installing.md": (text, file) =>
      withPart(text, "\n## Packages\n", "\n#", (part) => withCells(file, part, dependencies())),
    "packages/conformance/README.md": (text) =>
      Object.entries(conformance).reduce(
        (page, [mark, list]) => withPart(page, `<!-- ${mark} -->\n`, `<!-- /${mark} -->`, () => list),
        text,
      ),
  };
  return Object.entries(pages).map(([file, write]) => ({ file, text: write(read(file), file) }));
}

/** The last column of the table of packages. Our own packages come first, in the order of the manifest. */
function dependencies(): Map<string, Cells> {
  return new Map(
    workspacePackages()
      .filter(({ isAdapter }) => !isAdapter)
      .map(({ manifest }) => {
        const names = Object.keys({ ...manifest.peerDependencies, ...manifest.dependencies });
        const ours = names.filter((name) => name.startsWith(SCOPE)).map((name) => name.slice(SCOPE.length));
        const needs = [...ours, ...names.filter((name) => !name.startsWith(SCOPE))];
        return [manifest.name, [undefined, undefined, needs.join(", ") || "nothing"]];
      }),
  );
}

async function tablesInCode(): Promise<typeof import("./tables-in-code.ts")> {
  const outfile = join(REPOSITORY, ".cache/reference/tables-in-code.mjs");
  await build({
    entryPoints: [join(import.meta.dirname, "tables-in-code.ts")],
    outfile,
    bundle: true,
    format: "esm",
    platform: "node",
    target: "node26",
    logLevel: "warning",
    plugins: [fromSources()],
    banner: { js: WITH_REQUIRE },
  });
  return import(pathToFileURL(outfile).href);
}
