import type { WorkspacePackage } from "../lib/workspace.ts";

/** The packages that a user of `pkg` installs with it. */
export function neededBy(pkg: WorkspacePackage, packages: readonly WorkspacePackage[]): WorkspacePackage[] {
  const { dependencies, devDependencies, optionalDependencies, peerDependencies } = pkg.manifest;
  // A scaffolder writes projects that depend on its development dependencies.
  const ofProjects = pkg.shortName.startsWith("create-") ? devDependencies : {};
  const needed = { ...dependencies, ...optionalDependencies, ...peerDependencies, ...ofProjects };
  return packages.filter(({ manifest }) => manifest.name in needed);
}

/**
 * Puts each package after the packages that it needs.
 *
 * @throws Error if packages need each other
 */
export function inPublishingOrder(packages: readonly WorkspacePackage[]): WorkspacePackage[] {
  if (packages.length === 0) return [];
  const first = packages.filter((pkg) => neededBy(pkg, packages).length === 0);
  if (first.length === 0) {
    const names = packages.map(({ manifest }) => manifest.name).join(", ");
    throw new Error(`Some of these packages depend on each other, so none can be published first: ${names}.`);
  }
  return [...first, ...inPublishingOrder(packages.filter((pkg) => !first.includes(pkg)))];
}
