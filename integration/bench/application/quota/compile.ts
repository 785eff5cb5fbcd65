import { basename } from "node:path";
import { fileURLToPath, pathToFileURL } from "node:url";
import { buildSync } from "esbuild";

/**
 * Turns a module and its relative imports into one file of JavaScript, as an image would contain it. Node.js would
 * otherwise load its compiler for TypeScript, which takes a large part of a start. Packages are not bundled.
 *
 * @param project the folder whose `node_modules` has the packages
 */
export function compile(module: URL, project: URL): URL {
  const source = fileURLToPath(module);
  const outfile = fileURLToPath(new URL(`node_modules/.cache/bench/${basename(source, ".ts")}.mjs`, project));
  buildSync({ entryPoints: [source], outfile, bundle: true, packages: "external", format: "esm", platform: "node" });
  return pathToFileURL(outfile);
}
