import { spawnSync } from "node:child_process";
import { existsSync, lstatSync, mkdirSync, readFileSync, rmSync, symlinkSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative } from "node:path";
import { type Manifest, REPOSITORY, readJson } from "./workspace.ts";

/** The folders whose packages `npm ci` leaves out. Each has a lock file. See docs/decisions/0034-install-on-demand.md. */
export const INSTALLS = {
  peers: "installs/peers",
  tests: "installs/tests",
  checks: "installs/checks",
  site: "docs",
} as const;

export type InstallName = keyof typeof INSTALLS;

/**
 * Installs the packages of these folders, unless their lock files are unchanged, and links those of `installs` into the
 * `node_modules` of the root.
 *
 * @throws Error if npm fails, or if the root has one of the packages itself
 */
export function install(names: readonly InstallName[], root = REPOSITORY): void {
  for (const name of names) {
    const folder = join(root, INSTALLS[name]);
    const lock = readFileSync(join(folder, "package-lock.json"), "utf8");
    const installed = join(folder, "node_modules/.installed-lock.json");
    if (!existsSync(installed) || readFileSync(installed, "utf8") !== lock) {
      console.error(`Installing the packages of ${INSTALLS[name]}/package.json. Later runs reuse them.`);
      // The options undo those of an npm that installs this repository from its Git URL.
      const command = "npm ci --include=dev --include=optional --global=false --prefer-offline";
      const { status } = spawnSync(command, { cwd: folder, shell: true, stdio: ["ignore", 2, 2] });
      if (status !== 0) throw new Error(`npm ci has failed in ${folder}. The messages above say why.`);
      writeFileSync(installed, lock);
    }
    // Each time, because npm removes the links when it changes the root.
    if (name !== "site") linkAll(folder, join(root, "node_modules"));
  }
}

function linkAll(folder: string, modules: string): void {
  for (const name of Object.keys(readJson<Manifest>(join(folder, "package.json")).devDependencies ?? {})) {
    const target = join(folder, "node_modules", name);
    // Windows lets each user make junctions. Other systems ignore the type.
    link(join(modules, name), target, "junction");
    const { bin = {} } = readJson<{ bin?: string | object }>(join(target, "package.json"));
    for (const command of typeof bin === "string" ? [basename(name)] : Object.keys(bin)) {
      link(join(modules, ".bin", command), join(folder, "node_modules/.bin", command));
    }
  }
}

function link(path: string, target: string, type?: "junction"): void {
  if (lstatSync(path, { throwIfNoEntry: false })?.isDirectory()) {
    throw new Error(`${path} is installed already. Run npm ci; if that does not help, declare it in the root instead.`);
  }
  if (existsSync(path)) return;
  rmSync(path, { force: true });
  mkdirSync(dirname(path), { recursive: true });
  symlinkSync(relative(dirname(path), target), path, type);
}
