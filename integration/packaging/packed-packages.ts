import { execFileSync } from "node:child_process";
import { mkdtempSync } from "node:fs";
import { join } from "node:path";
import { inject } from "vitest";
import { entryPoints, type WorkspacePackage, workspacePackages } from "../../scripts/lib/workspace.ts";

/** A package as it would be published. */
export interface PackedPackage extends WorkspacePackage {
  /** The absolute path of the `.tgz`. */
  readonly tarball: string;
}

/** The folder with the tarballs that the registry serves. */
export const TARBALLS = join(inject("home"), "store/latest");

export const PACKED: readonly PackedPackage[] = workspacePackages()
  .filter(({ manifest }) => manifest.private !== true)
  .map((pkg) => ({ ...pkg, tarball: join(TARBALLS, `rollcall-${pkg.shortName}-${pkg.manifest.version}.tgz`) }));

/** What all entry points of `@rollcall/nestjs` need of an application, as `nest new` and a gateway install it. */
export const NEST_APPLICATION: Readonly<Record<string, string>> = {
  "@nestjs/common": "12",
  "@nestjs/core": "12",
  "@nestjs/platform-socket.io": "12",
  "@nestjs/websockets": "12",
  "reflect-metadata": "0.2",
  rxjs: "7",
};

/** What programs can import of these packages: `@rollcall/core`, `@rollcall/core/lease`. */
export function specifiersOf(packages: readonly WorkspacePackage[]): string[] {
  return packages.flatMap(entryPoints).map(([specifier]) => specifier);
}

/** The files in a tarball, relative to the package. */
export function filesIn({ tarball }: PackedPackage): string[] {
  const lines = execFileSync("tar", ["-tzf", tarball], { encoding: "utf8" }).trim().split("\n");
  return lines.map((line) => line.replace(/^package\//, ""));
}

/** Unpacks a package into a new folder, which is removed after the tests. @returns the folder with its manifest */
export function unpacked({ tarball }: PackedPackage): string {
  const folder = mkdtempSync(join(inject("home"), "unpacked-"));
  execFileSync("tar", ["-xzf", tarball, "-C", folder]);
  return join(folder, "package");
}
