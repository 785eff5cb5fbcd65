import { join } from "node:path";
import type { Plugin } from "esbuild";
import { entryPoints, REPOSITORY, workspacePackages } from "./workspace.ts";

/** Prepended to a bundle of ES modules, because it may contain CommonJS, or import `createRequire` itself. */
export const WITH_REQUIRE =
  'import { createRequire as requireOf } from "node:module"; const require = requireOf(import.meta.url);';

/** Makes esbuild use the sources of our packages, so that they need not be built first. */
export function fromSources(): Plugin {
  const sources = Object.fromEntries(
    workspacePackages().flatMap((pkg) =>
      entryPoints(pkg).map(([specifier, source]) => [specifier, join(REPOSITORY, pkg.folder, source)] as const),
    ),
  );
  return {
    name: "sources of our packages",
    setup({ initialOptions }) {
      // The files with side effects that package.json names are those of the build.
      initialOptions.ignoreAnnotations = true;
      initialOptions.alias = sources;
    },
  };
}
