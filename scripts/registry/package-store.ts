import { execFileSync, execSync } from "node:child_process";
import { createHash } from "node:crypto";
import { existsSync, mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { type Manifest, readJson, workspacePackages } from "../lib/workspace.ts";

/** The current build of a package. */
export interface StoredPackage {
  readonly manifest: Manifest;
  /** The name of its tarball in the store, which contains a hash of the content. */
  readonly file: string;
  /** `sha512-…`, as in lock files. */
  readonly integrity: string;
  /** SHA-1 in hexadecimal, which Yarn 1 checks. */
  readonly shasum: string;
}

/** An entry in the output of `npm pack --json`. */
interface NpmPacked {
  readonly name: string;
  readonly filename: string;
}

/**
 * A folder with every build that the registry has served.
 *
 * The version of a package stays the same when its code changes, but package managers cache a tarball for ever. So each
 * build has a file name of its own, and earlier builds stay for the lock files that name them.
 */
export class PackageStore {
  /** The output of the last `npm pack`, under npm's own file names. */
  readonly latest: string;
  readonly #builds: string;
  readonly #index: string;

  constructor(folder: string) {
    this.latest = join(folder, "latest");
    this.#builds = join(folder, "builds");
    this.#index = join(folder, "index.json");
  }

  /** The packages of the last {@link pack}. Empty before the first one. */
  get packages(): readonly StoredPackage[] {
    return existsSync(this.#index) ? readJson<StoredPackage[]>(this.#index) : [];
  }

  /**
   * Packs the published packages of a workspace, which has to be built.
   *
   * @returns the names of the packages that differ from their previous build
   */
  pack(root: string): string[] {
    const before = new Map(this.packages.map(({ manifest, file }) => [manifest.name, file]));
    const published = workspacePackages(root).filter(({ manifest }) => manifest.private !== true);
    rmSync(this.latest, { recursive: true, force: true });
    for (const folder of [this.latest, this.#builds]) mkdirSync(folder, { recursive: true });
    const workspaces = published.map(({ folder }) => `--workspace=${folder}`);
    // The only script checks that the package is built, and takes longer than packing it.
    const output = npm(root, "pack", "--json", "--ignore-scripts", `--pack-destination=${this.latest}`, ...workspaces);
    const packed = Object.values(JSON.parse(output) as Record<string, NpmPacked>);
    const stored = published.map(({ manifest }) => {
      const found = packed.find(({ name }) => name === manifest.name);
      if (found === undefined) throw new Error(`The output of npm pack does not contain ${manifest.name}.`);
      return this.#keep(manifest, found.filename);
    });
    writeFileSync(this.#index, JSON.stringify(stored));
    return stored
      .filter(({ manifest, file }) => (before.get(manifest.name) ?? file) !== file)
      .map(({ manifest }) => manifest.name);
  }

  /** The path of a tarball of this or an earlier build. Undefined if the store does not have it. */
  pathOf(file: string): string | undefined {
    const path = join(this.#builds, file);
    return /^[\w.-]+\.tgz$/.test(file) && existsSync(path) ? path : undefined;
  }

  #keep(manifest: Manifest, filename: string): StoredPackage {
    const bytes = readFileSync(join(this.latest, filename));
    const shasum = createHash("sha1").update(bytes).digest("hex");
    const file = filename.replace(/\.tgz$/, `-${shasum.slice(0, 12)}.tgz`);
    writeFileSync(join(this.#builds, file), bytes);
    return { manifest, file, shasum, integrity: `sha512-${createHash("sha512").update(bytes).digest("base64")}` };
  }
}

/** @returns the standard output */
function npm(cwd: string, ...args: string[]): string {
  const options = { cwd, encoding: "utf8", maxBuffer: 64 * 1024 * 1024 } as const;
  // On Windows npm is a batch file, which only a shell can start.
  if (process.platform === "win32") return execSync(`npm ${args.map((arg) => `"${arg}"`).join(" ")}`, options);
  return execFileSync("npm", args, options);
}
