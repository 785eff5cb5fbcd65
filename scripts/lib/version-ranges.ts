/** Which versions of each other the packages accept. See "Versions" in docs/start/upgrading.md. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import { type Manifest, readJson, type WorkspacePackage } from "./workspace.ts";

type Dependencies = Pick<Manifest, "dependencies" | "peerDependencies">;

/** The names of the packages that share one version, because they use each other's internals. */
export function sharingVersion(root: string): string[] {
  const file = join(root, ".changeset/config.json");
  return existsSync(file) ? readJson<{ fixed: string[][] }>(file).fixed.flat() : [];
}

/**
 * The dependencies of a manifest, with the right range for each package of the workspace.
 *
 * Packages that share a version need exactly that version of each other. Any other package may import all that its
 * dependency has today, so it accepts today's version, and later ones of the same major version.
 *
 * @param shared the result of {@link sharingVersion}
 */
export function withRanges(
  manifest: Manifest,
  packages: readonly WorkspacePackage[],
  shared: readonly string[],
): Dependencies {
  const rangeOf = (name: string) => {
    const version = packages.find((other) => other.manifest.name === name)?.manifest.version;
    if (version === undefined || (shared.includes(name) && shared.includes(manifest.name))) return version;
    return `>=${version} <${Number.parseInt(version, 10) + 1}`;
  };
  const corrected = (ranges: Readonly<Record<string, string>>) =>
    Object.fromEntries(Object.entries(ranges).map(([name, range]) => [name, rangeOf(name) ?? range]));
  const { dependencies, peerDependencies } = manifest;
  return {
    ...(dependencies && { dependencies: corrected(dependencies) }),
    ...(peerDependencies && { peerDependencies: corrected(peerDependencies) }),
  };
}
