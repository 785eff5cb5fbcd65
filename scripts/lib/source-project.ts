import { mkdirSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { entryPoints, REPOSITORY, type WorkspacePackage } from "./workspace.ts";

/** A module that users import, and the file behind it, absolute. */
export interface PublicModule {
  /** `@rollcall/cluster/actors`. */
  readonly specifier: string;
  readonly file: string;
}

/** The modules that these packages export. */
export function publicModules(packages: readonly WorkspacePackage[]): PublicModule[] {
  return packages.flatMap((pkg) =>
    entryPoints(pkg).map(([specifier, source]) => ({ specifier, file: join(REPOSITORY, pkg.folder, source) })),
  );
}

/** Whether a module is only for other packages of Rollcall. It has no page, and no promise. */
export const isInternal = ({ specifier }: PublicModule) => specifier.endsWith("/internal");

/**
 * Writes a tsconfig.json for programs that read the sources of several packages. In it, the packages import each other's
 * sources, so that no build is needed.
 *
 * @param folder must be in the repository, where dependencies are found
 * @returns the path of the file
 */
export function writeSourceProject(folder: string, modules: readonly PublicModule[]): string {
  const path = join(folder, "tsconfig.json");
  const paths = Object.fromEntries(modules.map(({ specifier, file }) => [specifier, [file]]));
  mkdirSync(folder, { recursive: true });
  writeFileSync(
    path,
    JSON.stringify({
      extends: join(REPOSITORY, "tsconfig.base.json"),
      compilerOptions: { composite: false, noEmit: true, skipLibCheck: true, paths },
      files: modules.map(({ file }) => file),
    }),
  );
  return path;
}
