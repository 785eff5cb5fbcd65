import { existsSync, globSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";
import { fileURLToPath } from "node:url";

/** The parts of a package.json that the scripts use. */
export interface Manifest {
  readonly name: string;
  readonly version: string;
  readonly description?: string;
  readonly private?: boolean;
  readonly rollcall?: { readonly schemes: readonly string[] };
  readonly bin?: Readonly<Record<string, string>>;
  readonly exports?: Readonly<Record<string, string | { readonly types?: string; readonly default?: string }>>;
  readonly dependencies?: Readonly<Record<string, string>>;
  readonly devDependencies?: Readonly<Record<string, string>>;
  readonly peerDependencies?: Readonly<Record<string, string>>;
  readonly peerDependenciesMeta?: Readonly<Record<string, { readonly optional?: boolean }>>;
  readonly optionalDependencies?: Readonly<Record<string, string>>;
}

/** A published package: a folder in `packages` or `adapters`. */
export interface WorkspacePackage {
  /** The name without its scope, which is also the folder's name. */
  readonly shortName: string;
  /** Relative to the root, with forward slashes: `packages/core`. */
  readonly folder: string;
  readonly isAdapter: boolean;
  readonly manifest: Manifest;
}

export const SCOPE = "@rollcall/";

/** The root of this repository, absolute. */
export const REPOSITORY = fileURLToPath(new URL("../../", import.meta.url)).replace(/[\\/]$/, "");

/** Every published package below a root, ordered by folder. */
export function workspacePackages(root: string = REPOSITORY): WorkspacePackage[] {
  return ["packages", "adapters"].flatMap((parent) =>
    subfolders(join(root, parent))
      .filter((name) => existsSync(join(root, parent, name, "package.json")))
      .map((shortName) => ({
        shortName,
        folder: `${parent}/${shortName}`,
        isAdapter: parent === "adapters",
        manifest: readJson<Manifest>(join(root, parent, shortName, "package.json")),
      })),
  );
}

/** The short names of all adapters. */
export function adapterNames(): string[] {
  return workspacePackages().flatMap(({ isAdapter, shortName }) => (isAdapter ? shortName : []));
}

/** The entry points of a package, each with its source file: `["@rollcall/core", "src/index.ts"]`. */
export function entryPoints({ manifest }: WorkspacePackage): [specifier: string, source: string][] {
  return Object.entries(manifest.exports ?? {}).flatMap(([subpath, target]) => {
    const built = typeof target === "string" ? target : target.default;
    const source = /^\.\/dist\/(.+)\.js$/.exec(built ?? "")?.[1];
    return source === undefined ? [] : [[manifest.name + subpath.slice(1), `src/${source}.ts`]];
  });
}

/** The folders with a lock file of their own, which `npm ci` in the root does not install. */
export const OTHER_PROJECTS = ["docs", "integration", "integration/toolchains"] as const;

/** What `.gitignore` lists. Glob patterns would exclude nothing below a root whose name has brackets or braces. */
const INSTALLED_OR_GENERATED = [
  /(^|\/)(node_modules|dist|\.cache|coverage)$/,
  /^(docs\/(CHANGELOG\.md|adapters|api|packages)|packages\/cluster\/docs)$/,
  /\.(tgz|tsbuildinfo)$/,
];

/** Files of a tree that match a pattern, relative and sorted, without installed and generated ones. */
export function filesOf(root: string, pattern: string): string[] {
  const withSlashes = (path: string) => path.replaceAll("\\", "/");
  const exclude = (path: string) => INSTALLED_OR_GENERATED.some((rule) => rule.test(withSlashes(path)));
  // Node.js does not pass the whole path of each matching file to `exclude`.
  return globSync(pattern, { cwd: root, exclude })
    .filter((path) => !exclude(path))
    .map(withSlashes)
    .sort();
}

/** Reads a JSON file without comments. The shape is not checked. */
export function readJson<T>(path: string): T {
  return JSON.parse(readFileSync(path, "utf8")) as T;
}

function subfolders(path: string): string[] {
  if (!existsSync(path)) return [];
  return readdirSync(path, { withFileTypes: true })
    .filter((entry) => entry.isDirectory())
    .map((entry) => entry.name)
    .sort();
}
