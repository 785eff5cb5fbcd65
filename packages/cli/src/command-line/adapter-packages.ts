import { existsSync, readFileSync } from "node:fs";
import { createRequire } from "node:module";
import { dirname, join } from "node:path";
import { pathToFileURL } from "node:url";
import type { AdapterDescription } from "@rollcall/core";
import { decodeText, describeThrown, isAdapterDescription } from "@rollcall/core/internal";
import { INCLUDED_ADAPTERS } from "./included-adapters.js";

/** An installed package whose manifest has `"rollcall": { "schemes": […] }`. */
export interface AdapterPackage {
  readonly name: string;
  readonly schemes: readonly string[];
  /** Imports the package. None of its code runs before. */
  load(): Promise<object>;
}

interface Manifest {
  readonly name?: string;
  readonly rollcall?: { readonly schemes?: unknown };
  readonly main?: string;
  readonly exports?: unknown;
  readonly dependencies?: object;
  readonly devDependencies?: object;
  readonly optionalDependencies?: object;
}

const NOT_FOUND = /^Cannot find package '([^']+)'/;
const CONDITIONS = [".", "node", "import", "default"];

/** The adapters of the project around a folder, then those that come with the command. */
export function adapterPackages(folder = process.cwd()): AdapterPackage[] {
  const project = projectManifest(folder);
  const files = project === undefined ? [] : [project, ...dependenciesOf(project)];
  const installed = files.flatMap((file) => {
    const { name = dirname(file), rollcall, exports, main = "index.js" } = readManifest(file);
    if (!Array.isArray(rollcall?.schemes)) return [];
    const entry = join(dirname(file), importTarget(exports) ?? main);
    return {
      name,
      schemes: rollcall.schemes,
      load: async () => import(pathToFileURL(createRequire(file).resolve(entry)).href),
    };
  });
  return [...installed, ...INCLUDED_ADAPTERS];
}

/** Loads the first package with this scheme, if there is one. @throws Error that names the package */
export async function findAdapter(
  scheme: string | undefined,
  packages: readonly AdapterPackage[],
): Promise<AdapterDescription | undefined> {
  if (scheme === undefined) return undefined;
  const found = packages.find(({ schemes }) => schemes.includes(scheme));
  if (found === undefined) return undefined;
  const exported: { default?: object } = await found.load().catch((error: unknown) => {
    const [, missing] = NOT_FOUND.exec(Object(error).message) ?? [];
    throw new Error(
      missing ? `${missing} is not installed: npm install ${missing}` : `${found.name}: ${describeThrown(error)}`,
    );
  });
  // CommonJS modules have their exports in the default one.
  const values: unknown[] = Object.values({ ...exported.default, ...exported });
  const adapter = values.filter(isAdapterDescription).find(({ schemes }) => schemes.includes(scheme));
  if (adapter) return adapter;
  throw new Error(
    `${found.name} has the scheme ${scheme} in its package.json, and exports no AdapterDescription for it`,
  );
}

export function schemesOf(packages: readonly AdapterPackage[]): string[] {
  return [...new Set(packages.flatMap(({ schemes }) => schemes))].sort();
}

function projectManifest(folder: string): string | undefined {
  const file = join(folder, "package.json");
  if (existsSync(file)) return file;
  return dirname(folder) === folder ? undefined : projectManifest(dirname(folder));
}

/** The manifests of the direct dependencies that are installed. */
function dependenciesOf(file: string): string[] {
  const { dependencies, devDependencies, optionalDependencies } = readManifest(file);
  const { resolve } = createRequire(file);
  return Object.keys({ ...dependencies, ...devDependencies, ...optionalDependencies }).flatMap((name) => {
    try {
      return resolve(`${name}/package.json`);
    } catch {
      // A package need not export its manifest.
      return (
        resolve
          .paths(name)
          ?.map((folder) => join(folder, name, "package.json"))
          .find(existsSync) ?? []
      );
    }
  });
}

function readManifest(file: string): Manifest {
  try {
    return Object(JSON.parse(decodeText(readFileSync(file))));
  } catch (error) {
    process.emitWarning(`Cannot look for adapters in ${file}: ${describeThrown(error)}`);
    return {};
  }
}

/** Node.js needs a flag to resolve an import from another folder. */
function importTarget(exports: unknown): string | undefined {
  if (typeof exports === "string") return exports;
  return Object.entries(Object(exports))
    .filter(([condition]) => Array.isArray(exports) || CONDITIONS.includes(condition))
    .map(([, target]) => importTarget(target))
    .find((target) => target !== undefined);
}
