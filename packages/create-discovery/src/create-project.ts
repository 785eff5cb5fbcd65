import { mkdirSync, readdirSync, readFileSync, writeFileSync } from "node:fs";
import { basename, dirname, join, relative, resolve } from "node:path";
import { fileURLToPath } from "node:url";
import type { ProjectNames } from "./project-name.js";

const CORE = "@rollcall/core";
const TEMPLATE = fileURLToPath(new URL("../template", import.meta.url));
/** Replaces files of the template if instances cannot register themselves. */
const LOOKUP_ONLY = fileURLToPath(new URL("../lookup-only", import.meta.url));
/** Begins lines of the template that only such plugins need. */
const LOOKUP_ONLY_LINE = / *\/\/ lookup-only: (.*\n)/g;
/** Adds the files of a lease and a backend. */
const WITH_BACKEND = fileURLToPath(new URL("../with-backend", import.meta.url));
const WITH_BACKEND_LINE = /( *)\/\/ with-backend: ?(.*\n)/g;

export interface ProjectOptions {
  readonly names: ProjectNames;
  /** Where the project is created. The folder must be empty or missing. */
  readonly folder: string;
  /** Whether instances can register themselves in the registry. */
  readonly announces: boolean;
  /** Whether the plugin also has a lease and a backend. Default false. */
  readonly hasBackend?: boolean | undefined;
  /** A folder with the packages of Rollcall as `.tgz` files. Default: they come from the npm registry. */
  readonly packages?: string | undefined;
}

interface Manifest {
  readonly devDependencies: Record<string, string>;
}

/** @throws Error if the folder is not empty, or has no packages */
export function createProject({ names, folder, announces, hasBackend, packages }: ProjectOptions): void {
  const existing = filesIn(folder).filter((name) => name !== ".git");
  if (existing.length > 0) {
    throw new Error(`${folder} is not empty: it has ${existing.slice(0, 3).join(", ")}. Choose another folder.`);
  }
  const dependencies = packages === undefined ? published() : packed(packages);
  for (const source of [TEMPLATE, ...(announces ? [] : [LOOKUP_ONLY]), ...(hasBackend ? [WITH_BACKEND] : [])]) {
    for (const file of filesBelow(source)) {
      const text = readFileSync(file, "utf8").replace(WITH_BACKEND_LINE, hasBackend ? "$1$2" : "");
      // npm does not publish .gitignore, and tools would read a second package.json in this package.
      const name = basename(file).replace(/^_(gitignore)?/, (_, hidden) => (hidden ? `.${hidden}` : ""));
      const complete = name === "package.json" ? withDependencies(text, dependencies) : text;
      const target = join(folder, relative(source, dirname(file)));
      mkdirSync(target, { recursive: true });
      writeFileSync(join(target, name), named(complete.replace(LOOKUP_ONLY_LINE, announces ? "" : "    $1"), names));
    }
  }
}

function named(text: string, { mechanism, packageName, camelCase, pascalCase }: ProjectNames): string {
  return text
    .replaceAll("rollcall-discovery-my-registry", packageName)
    .replaceAll("my-registry", mechanism)
    .replaceAll("myRegistry", camelCase)
    .replaceAll("MyRegistry", pascalCase);
}

/** The versions that this package was released with. */
function published(): Record<string, string> {
  const manifest = JSON.parse(readFileSync(new URL("../package.json", import.meta.url), "utf8")) as Manifest;
  return manifest.devDependencies;
}

/** All packages of a folder. */
function packed(folder: string): Record<string, string> {
  const found = filesIn(folder).flatMap((file) => {
    const [, name] = /^rollcall-([a-z-]+)-\d.*\.tgz$/.exec(file) ?? [];
    return name === undefined ? [] : [[`@rollcall/${name}`, `file:${resolve(folder, file)}`] as const];
  });
  const packages = Object.fromEntries(found);
  const missing = Object.keys(published()).filter((name) => packages[name] === undefined);
  if (missing.length > 0)
    throw new Error(`${folder} has no .tgz file of ${missing.join(", ")}. Pack them with npm pack.`);
  return packages;
}

function withDependencies(source: string, dependencies: Record<string, string>): string {
  const manifest = JSON.parse(source) as Manifest;
  const imported = published();
  const direct = Object.entries(dependencies).filter(([name]) => name in imported);
  const others = Object.entries(dependencies).filter(([name]) => !(name in imported));
  const all = [...Object.entries(manifest.devDependencies), ...direct]
    // The plugin depends on core, so only a tarball has to be named again.
    .filter(([name, range]) => name !== CORE || range.startsWith("file:"))
    .sort(([a], [b]) => (a < b ? -1 : 1));
  // A wide range, so that the plugin fits the version that the program has.
  const core = { [CORE]: imported[CORE]?.replace("^", ">=").concat(" <1") };
  const changed = {
    ...manifest,
    dependencies: core,
    devDependencies: Object.fromEntries(all),
    // npm installs an override only if another package needs it.
    ...(others.length > 0 && { overrides: Object.fromEntries(others) }),
  };
  return `${JSON.stringify(changed, null, 2)}\n`;
}

/** In Yarn's zip archives, the option `recursive` of `readdirSync` gives wrong paths. */
function filesBelow(folder: string): string[] {
  return readdirSync(folder, { withFileTypes: true }).flatMap((entry) =>
    entry.isDirectory() ? filesBelow(join(folder, entry.name)) : [join(folder, entry.name)],
  );
}

function filesIn(folder: string): string[] {
  try {
    return readdirSync(folder);
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code === "ENOENT") return [];
    throw error;
  }
}
