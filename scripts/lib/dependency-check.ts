import { existsSync, readdirSync, readFileSync } from "node:fs";
import { isBuiltin } from "node:module";
import { dirname, join, posix } from "node:path";
import {
  ADAPTER_CLIENTS,
  ADAPTER_RULE,
  BUNDLED,
  DEPENDENCY_RULES,
  type DependencyRule,
  listed,
  NONDETERMINISTIC_GLOBALS,
  NONDETERMINISTIC_MODULES,
} from "./dependency-rules.ts";
import { type Found, SourceFile } from "./source-file.ts";
import { type Manifest, readJson, SCOPE, type WorkspacePackage, workspacePackages } from "./workspace.ts";

/** TypeScript projects that are no packages: code for browsers, examples, and tests. */
const OTHER_PROJECTS = [
  "packages/management/src/page/client",
  "packages/cli/src/demo/rooms/page",
  "examples/auction",
  "examples/nestjs",
  "tsconfig.tests.json",
];

/** One violation and its remedy: `packages/join/src/a.ts:3: …`. */
export type Problem = string;

/**
 * Checks every published package of a workspace against {@link DEPENDENCY_RULES}: the imports and globals of its
 * sources, the dependencies in its package.json, and the references in its tsconfig.json.
 */
export function checkDependencies(root: string): Problem[] {
  const packages = workspacePackages(root);
  const folders = packages.map(({ folder }) => folder);
  const others = OTHER_PROJECTS.filter((path) => existsSync(join(root, path)));
  return [
    ...packages.flatMap((pkg) => checkPackage(root, pkg)),
    ...checkReferences(root, ".", "tsconfig.json", [...folders, ...others]),
    ...checkReferences(root, ".", "tsconfig.tests.json", folders),
  ];
}

/** The root is also a package, which has the code of all others, and so needs their dependencies. */
export function checkRootManifest(root: Manifest, packages: readonly WorkspacePackage[]): Problem[] {
  const needed = new Map(packages.flatMap(({ manifest }) => Object.entries(manifest.dependencies ?? {})));
  const { dependencies = {} } = root;
  return [
    ...[...needed]
      .filter(([name, range]) => !name.startsWith(SCOPE) && dependencies[name] !== range)
      .map(([name, range]) => `package.json: a package needs ${name} ${range}; add it to the dependencies.`),
    ...keys(dependencies)
      .filter((name) => !needed.has(name))
      .map((name) => `package.json: no package needs ${name}; remove it from the dependencies.`),
  ];
}

/** Rules for packages that do not exist. */
export function unusedRules(packages: readonly WorkspacePackage[]): Problem[] {
  const names = new Set(packages.map(({ shortName }) => shortName));
  return [...keys(DEPENDENCY_RULES), ...keys(ADAPTER_CLIENTS)]
    .filter((name) => !names.has(name))
    .map((name) => `scripts/lib/dependency-rules.ts: there is no package ${name}; drop its rule.`);
}

function checkPackage(root: string, pkg: WorkspacePackage): Problem[] {
  const rule = ruleFor(pkg);
  if (rule === undefined)
    return [`${pkg.folder}: has no line in scripts/lib/dependency-rules.ts; say what it may import.`];

  const problems: Problem[] = [];
  const imported = new Set<string>();
  for (const path of sourcesBelow(join(root, pkg.folder, "src"))) {
    const file = `${pkg.folder}/src/${path}`;
    const source = new SourceFile(file, readFileSync(join(root, file), "utf8"));
    const say = ({ line }: Found, problem: string) => problems.push(`${file}:${line}: ${problem}`);
    for (const found of source.imports()) {
      const problem = importProblem(pkg, rule, path, found.what);
      if (problem !== undefined) say(found, problem);
      if (!found.what.startsWith(".") && !isBuiltin(found.what)) imported.add(packageOf(found.what));
    }
    if (listed(path, rule.nondeterminism ?? [])) continue;
    for (const found of source.globals(NONDETERMINISTIC_GLOBALS)) {
      say(found, `${found.what} is not allowed here: inject a Clock or a Random of @rollcall/core.`);
    }
  }
  return [...problems, ...manifestProblems(pkg, imported), ...checkPackageReferences(root, pkg, imported)];
}

function ruleFor(pkg: WorkspacePackage): DependencyRule | undefined {
  if (!pkg.isAdapter) return DEPENDENCY_RULES[pkg.shortName];
  const clients = ADAPTER_CLIENTS[pkg.shortName];
  if (clients === undefined) return undefined;
  return { ...ADAPTER_RULE, external: Object.fromEntries(clients.map((client) => [client, ["*"]])) };
}

function importProblem(pkg: WorkspacePackage, rule: DependencyRule, path: string, what: string): Problem | undefined {
  if (what.startsWith(".")) {
    const inside = !posix.join(posix.dirname(path), what).startsWith("..");
    return inside ? undefined : `${what} is outside src: import its package by name.`;
  }
  if (isBuiltin(what)) {
    const clock = NONDETERMINISTIC_MODULES.has(what) && !listed(path, rule.nondeterminism ?? []);
    const allowed = listed(path, rule.builtins ?? []) && !clock;
    return allowed ? undefined : `${what} is not allowed here: decisions use no I/O and no clock.`;
  }
  const name = packageOf(what);
  if (name.startsWith(SCOPE)) {
    const allowed = rule.packages.includes(name.slice(SCOPE.length));
    return allowed ? undefined : `${pkg.manifest.name} may not import ${name} (${orNothing(rule.packages)}).`;
  }
  const places = rule.external?.[name];
  if (places === undefined) return `${pkg.manifest.name} may not import ${name} (${orNothing(keys(rule.external))}).`;
  return listed(path, places) ? undefined : `${name} may be imported in ${places.join(", ")} only.`;
}

function manifestProblems(pkg: WorkspacePackage, imported: ReadonlySet<string>): Problem[] {
  const { dependencies, devDependencies, peerDependencies, optionalDependencies } = pkg.manifest;
  const bundled = keys(devDependencies).filter((name) => BUNDLED.has(name));
  const ordinary = new Set([...keys(dependencies), ...keys(optionalDependencies)]);
  const declared = new Set([...ordinary, ...keys(peerDependencies), ...bundled]);
  const file = `${pkg.folder}/package.json`;
  const problems = [
    ...[...imported].filter((name) => !declared.has(name)).map((name) => `${file}: src imports ${name}; declare it.`),
    ...[...declared]
      .filter((name) => !imported.has(name))
      .map((name) => `${file}: no source imports ${name}; remove it.`),
  ];
  for (const name of ordinary) {
    if (BUNDLED.has(name)) problems.push(`${file}: ${name} is bundled into dist; make it a development dependency.`);
  }
  const core = `${SCOPE}core`;
  if (pkg.isAdapter && ordinary.has(core) && !keys(peerDependencies).includes(core))
    problems.push(`${file}: ${core} has to be a peer dependency of adapters.`);
  return problems;
}

function checkPackageReferences(root: string, pkg: WorkspacePackage, imported: ReadonlySet<string>): Problem[] {
  const expected = workspacePackages(root)
    .filter(({ manifest }) => imported.has(manifest.name))
    .map(({ folder }) => folder);
  return checkReferences(root, pkg.folder, "tsconfig.json", expected);
}

function checkReferences(root: string, folder: string, name: string, expected: readonly string[]): Problem[] {
  const file = posix.join(folder, name);
  const { references = [] } = readJson<{ references?: { path: string }[] }>(join(root, file));
  const actual = references.map(({ path }) => posix.join(dirname(file), path));
  return [
    ...expected.filter((path) => !actual.includes(path)).map((path) => `${file}: add a reference to ${path}.`),
    ...actual
      // A package may have projects of its own.
      .filter((path) => !expected.includes(path) && !path.startsWith(`${folder}/`))
      .map((path) => `${file}: remove the reference to ${path}.`),
  ];
}

function sourcesBelow(folder: string): string[] {
  return readdirSync(folder, { recursive: true, encoding: "utf8" })
    .map((path) => path.replaceAll("\\", "/"))
    .filter((path) => path.endsWith(".ts"))
    .sort();
}

/** `@scope/name` or `name`, without a path into the package. */
function packageOf(specifier: string): string {
  return specifier
    .split("/")
    .slice(0, specifier.startsWith("@") ? 2 : 1)
    .join("/");
}

function keys(record: Readonly<Record<string, unknown>> | undefined): string[] {
  return Object.keys(record ?? {});
}

function orNothing(names: readonly string[]): string {
  return names.length === 0 ? "it may import none" : `it may import ${names.join(", ")}`;
}
