import { createHash } from "node:crypto";
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { mkdir, rm, symlink, writeFile } from "node:fs/promises";
import { dirname, join, relative } from "node:path";
import { BUNDLED } from "../../../scripts/lib/dependency-rules.ts";
import { WITHOUT_VARIABLE } from "../../../scripts/lib/server-report.ts";
import {
  REPOSITORY,
  readJson,
  SCOPE,
  type WorkspacePackage,
  workspacePackages,
} from "../../../scripts/lib/workspace.ts";
import { cached } from "../../harness/servers/install/cache.ts";
import { run } from "../../harness/servers/run.ts";

/** The packages of a release or of today, for programs to run and compile with. */
export interface Packages {
  /** An absolute path. Modules in this folder import these packages as `@rollcall/…`. */
  readonly folder: string;
}

export interface Release extends Packages {
  readonly commit: string;
}

/** The output of `npm run build`. */
export const TODAY: Packages = { folder: REPOSITORY };

/** In the repository, where external packages are found. */
const CACHE = join(REPOSITORY, ".cache/released");
const MODULES = join(REPOSITORY, "node_modules");

/**
 * The packages of a release, which are built at the first use. Call this at the top of a test file, where no timeout applies.
 *
 * @throws Error if the clone lacks the commit, or if the release does not build. Tests with releases are never skipped
 */
export async function findRelease(commit: string): Promise<Release> {
  if (process.env[WITHOUT_VARIABLE]) {
    throw new Error(`This test may not build release ${commit}. Move it to integration/released.`);
  }
  await run(["git", "-C", REPOSITORY, "cat-file", "-e", `${commit}^{commit}`]).catch((cause) => {
    const advice = 'In a shallow clone, run "git fetch --unshallow". In a workflow, check out with "fetch-depth: 0"';
    throw new Error(`Release ${commit} is required, but this clone does not have the commit. ${advice}.`, { cause });
  });
  // The folder's name depends on the installed modules and on this script.
  const inputs = [join(MODULES, ".package-lock.json"), import.meta.filename].map((file) => readFileSync(file));
  const key = createHash("sha256").update(Buffer.concat(inputs)).digest("hex").slice(0, 8);
  const folder = await cached(`${commit}-${key}`, (root) => build(commit, root), CACHE).catch((cause) => {
    const advice = `Run "npm ci". If that does not help, adapt the build in ${relative(REPOSITORY, import.meta.filename)}`;
    throw new Error(`Release ${commit} is required, but does not build. ${advice}.\n${cause.message}`, { cause });
  });
  return { commit, folder };
}

async function build(commit: string, folder: string): Promise<void> {
  for (const name of readdirSync(CACHE)) {
    if (name.startsWith(`${commit}-`)) await rm(join(CACHE, name), { recursive: true, force: true });
  }
  const archive = join(folder, "release.tar");
  await run(["git", "-C", REPOSITORY, "archive", "--output", archive, commit]);
  await run(["tar", "-xf", archive, "-C", folder]);
  await rm(archive);
  const packages = workspacePackages(folder);
  await installMissing(packages, folder);
  await link(packages, folder);
  const references = packages.map((pkg) => ({ path: pkg.folder }));
  await writeFile(join(folder, "tsconfig.json"), JSON.stringify({ files: [], references }));
  // Skip the type check, which the release has passed. That saves three quarters of the time.
  // One thread and fewer garbage collections save processor time, which other test files need meanwhile.
  const env = { ...process.env, GOGC: "400" };
  await run([join(MODULES, ".bin/tsc"), "-b", "--noCheck", "--singleThreaded"], { cwd: folder, env });
  await run([process.execPath, "scripts/bundle.ts"], { cwd: folder });
}

/**
 * Installs dependencies of the release that the repository lacks, or has in another major version. A bundled package needs
 * the exact version of the release's lock file, because its code is a part of what was released.
 */
async function installMissing(packages: readonly WorkspacePackage[], folder: string): Promise<void> {
  const lock = readJson<{ packages: Record<string, { version: string }> }>(join(folder, "package-lock.json"));
  const names = packages.flatMap(({ manifest }) => Object.keys(manifest.dependencies ?? {}));
  const missing = [...new Set([...names, ...BUNDLED.keys()])].flatMap((name) => {
    const version = lock.packages[`node_modules/${name}`]?.version;
    const manifest = join(MODULES, name, "package.json");
    if (name.startsWith(SCOPE) || version === undefined) return [];
    const installed = existsSync(manifest) ? readJson<{ version: string }>(manifest).version : "";
    const fits = BUNDLED.has(name) ? installed === version : series(installed) === series(version);
    return fits ? [] : [[name, version] as const];
  });
  if (missing.length === 0) return;
  const manifest = { type: "module", dependencies: Object.fromEntries(missing) };
  await writeFile(join(folder, "package.json"), JSON.stringify(manifest));
  const quietly = ["--ignore-scripts", "--prefer-offline", "--no-audit", "--no-fund", "--no-package-lock"];
  await run(["npm", "install", ...quietly], { cwd: folder });
}

/** The part of a version that compatible versions share: `1` of 1.2.3, `0.2` of 0.2.3. */
const series = (version: string) => /^(0\.)?\d+/.exec(version)?.[0];

/** Links the packages to each other, and to the modules of the repository. */
async function link(packages: readonly WorkspacePackage[], folder: string): Promise<void> {
  const targets = new Map(readdirSync(MODULES).map((name) => [name, join(MODULES, name)]));
  targets.delete(dirname(`${SCOPE}x`));
  // Relative, because the folder is moved afterwards.
  for (const { manifest, folder: place } of packages) targets.set(manifest.name, join("../..", place));
  for (const [name, target] of targets) {
    const path = join(folder, "node_modules", name);
    await mkdir(dirname(path), { recursive: true });
    if (!existsSync(path)) await symlink(target, path);
  }
}
