import { type Manifest, readJson } from "./workspace.ts";

/** The parts of an entry of package-lock.json that are used here. */
interface LockedPackage extends Pick<Manifest, "dependencies" | "optionalDependencies" | "peerDependencies"> {
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
  readonly link?: boolean;
  readonly resolved?: string;
  /** Set by npm if the package has an install script. */
  readonly hasInstallScript?: boolean;
}

interface LockFile {
  readonly packages: Readonly<Record<string, LockedPackage>>;
}

export interface InstallScript {
  /** The key in the lock file: `node_modules/cpu-features`. */
  readonly path: string;
  /** The dependencies that lead to it, starting at the published package. */
  readonly chain: readonly string[];
}

/**
 * Finds the dependencies of a published package that run an install script, according to the lock file.
 *
 * @param folder of the published package: `packages/core`
 */
export function installScripts(folder: string, { packages }: LockFile): InstallScript[] {
  const found: InstallScript[] = [];
  const seen = new Set<string>();
  const waiting: InstallScript[] = [{ path: folder, chain: [folder] }];
  for (let next = waiting.pop(); next !== undefined; next = waiting.pop()) {
    const { path, chain } = next;
    if (seen.has(path)) continue;
    seen.add(path);
    const entry = packages[path];
    if (entry === undefined) throw new Error(`package-lock.json has no ${path}; run npm install.`);
    if (entry.hasInstallScript === true) found.push(next);
    const { dependencies, optionalDependencies, peerDependencies = {}, peerDependenciesMeta } = entry;
    // npm installs no optional peers for users. The lock file has those that tests need.
    const peers = Object.keys(peerDependencies).filter((name) => !peerDependenciesMeta?.[name]?.optional);
    for (const name of [...Object.keys({ ...dependencies, ...optionalDependencies }), ...peers]) {
      const place = placeOf(name, path, packages);
      // Optional and peer dependencies may be missing.
      if (place !== undefined) waiting.push({ path: place, chain: [...chain, name] });
    }
  }
  return found;
}

export function readLockFile(path: string): LockFile {
  return readJson<LockFile>(path);
}

/** Resolves a package as Node.js does: in the nearest `node_modules` upwards. */
function placeOf(name: string, from: string, packages: LockFile["packages"]): string | undefined {
  for (let folder = from; ; folder = folder.slice(0, Math.max(0, folder.lastIndexOf("/")))) {
    const place = folder === "" ? `node_modules/${name}` : `${folder}/node_modules/${name}`;
    const entry = packages[place];
    if (entry !== undefined) return entry.link === true ? entry.resolved : place;
    if (folder === "") return undefined;
  }
}
