import { spawnSync } from "node:child_process";
import { globSync, mkdirSync, mkdtempSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { dirname, join, relative } from "node:path";
import { REPOSITORY, SCOPE, workspacePackages } from "../../../scripts/lib/workspace.ts";
import { type Exceptions, NO_EXCEPTIONS } from "../intended-changes.ts";
import { currentName } from "../renamed-classes.ts";
import { comparisonModule, HELPERS, type Place, RELEASED } from "./comparison.ts";
import { DeclarationFiles, type Declared, withNamedSymbols } from "./declaration-files.ts";
import { usesOf } from "./type-uses.ts";

export const COMPILER_OPTIONS = {
  module: "nodenext",
  target: "es2023",
  lib: ["es2023", "esnext.disposable"],
  types: ["node"],
  typeRoots: [join(REPOSITORY, "node_modules/@types")],
  strict: true,
  exactOptionalPropertyTypes: true,
  skipLibCheck: true,
  noEmit: true,
};

/** A deliberate error. If the compiler does not report it, it stopped before it compared the declarations. */
const PROOF = "export { proof } from './helpers.js';";

/**
 * Compiles every exported declaration of a release against today's.
 *
 * @param release the folder of its built packages
 * @param today the folder of today's built packages
 * @returns a message for each incompatibility, with the compiler's explanation
 */
export function incompatibilities(
  release: string,
  today = REPOSITORY,
  exceptions: Exceptions = NO_EXCEPTIONS,
): string[] {
  const files = new DeclarationFiles(release, workspacePackages(release));
  const places = new Map<Declared, Place>();
  const exports: string[] = [];
  for (const module of files.modules) {
    for (const [name, { declared, isValue }] of files.exportsOf(files.resolve("", module) ?? "")) {
      if (!places.get(declared)?.isValue) places.set(declared, { module, name, isValue });
      exports.push(`export ${isValue ? "" : "type "}{ ${name} as _${exports.length} } from "${module}";`);
    }
  }
  const uses = usesOf(files, places.keys(), exceptions);
  for (const file of globSync("*/*/dist/**/*.d.ts", { cwd: release })) files.read(join(release, file));

  const program = installedDeclarations(today);
  // A program gets instances of an unexported class from today's code alone, so it has today's instances.
  for (const declared of [...files.all.values()].flatMap((file) => [...file.declared.values()])) {
    const isValue = uses.constructed.has(declared);
    if (!(declared.isNominal || isValue) || places.has(declared)) continue;
    const name = currentName(declared.name);
    const module = moduleOfClass({ ...declared, name }, program);
    if (module !== undefined) places.set(declared, { module, name, isValue, hidesConstructor: !isValue });
  }
  program.set("exports.ts", [...exports, PROOF].join("\n"));
  program.set("helpers.ts", HELPERS);
  program.set("package.json", JSON.stringify({ type: "module" }));
  program.set("tsconfig.json", JSON.stringify({ compilerOptions: COMPILER_OPTIONS }));
  const faults = new Map(exports.map((_, index) => [`exports.ts(${index + 1}`, "an export is missing"]));
  for (const [file, declarations] of files.all) {
    const path = relative(release, file).replace(/\.d\.ts$/, ".ts");
    const module = comparisonModule(declarations, places, uses, exceptions, relative(dirname(path), "helpers.js"));
    program.set(path, module.text);
    for (const [line, fault] of module.faults) faults.set(`${path}(${line}`, fault);
  }
  const messages = compile(program, today);
  if (!messages.some((message) => message.includes("'proof'"))) throw new Error(messages.join("\n"));
  return messages.flatMap((message) => {
    const [, place = "", text = ""] = /^(.+\(\d+),\d+\): error TS\d+: (.+)$/s.exec(message) ?? [];
    const fault = faults.get(place);
    return fault === undefined ? [] : [`${fault}: ${text.replaceAll(RELEASED, " as released")}`];
  });
}

/** The declarations of built packages by their path in a project. Each file and each class can be imported. */
function installedDeclarations(root: string): Map<string, string> {
  const installed = new Map<string, string>();
  for (const { folder, manifest } of workspacePackages(root)) {
    const exports = { ...manifest.exports, "./dist/*": "./dist/*" };
    installed.set(`node_modules/${manifest.name}/package.json`, JSON.stringify({ ...manifest, exports }));
    for (const file of globSync("dist/**/*.d.ts", { cwd: join(root, folder) })) {
      const text = readFileSync(join(root, folder, file), "utf8").replaceAll(/^declare class /gm, "export $&");
      installed.set(`node_modules/${manifest.name}/${file}`, withNamedSymbols(text));
    }
  }
  return installed;
}

/** The module that declares a class of this name today. Of several, it is the one with the path of the release. */
function moduleOfClass({ file, name, nodes }: Declared, installed: ReadonlyMap<string, string>): string | undefined {
  // A class that has become generic needs type arguments, so it is compared by its members where it is used.
  const next = nodes[0]?.typeParameters ? "<" : " ";
  const declaration = new RegExp(`^export declare (abstract )?class ${name}${next}`, "m");
  const paths = [...installed]
    .filter(([, text]) => text.includes(name) && declaration.test(text))
    .map(([path]) => path);
  const isUnmoved = (path: string) => file.endsWith(path.replace(`node_modules/${SCOPE}`, "/"));
  const [path, another] = paths.length > 1 ? paths.filter(isUnmoved) : paths;
  return another === undefined ? path?.replace(/^node_modules\/(.*)\.d\.ts$/, "$1.js") : undefined;
}

/** The messages of the compiler, with short paths. */
function compile(program: ReadonlyMap<string, string>, packages: string): string[] {
  const cache = join(packages, ".cache");
  mkdirSync(cache, { recursive: true });
  // The compiler looks for external packages in the parent folders.
  const folder = mkdtempSync(join(cache, "released-types-"));
  try {
    for (const [path, text] of program) {
      mkdirSync(dirname(join(folder, path)), { recursive: true });
      writeFileSync(join(folder, path), text);
    }
    const tsc = join(REPOSITORY, "node_modules/.bin/tsc");
    // Each further thread would resolve the same types again.
    const args = ["-p", ".", "--pretty", "false", "--singleThreaded"];
    const { stdout, error } = spawnSync(tsc, args, { cwd: folder, encoding: "utf8" });
    if (error !== undefined) throw error;
    const text = stdout
      .replaceAll(`${folder}/node_modules/`, "")
      .replaceAll(`${folder}/`, "released/")
      .replaceAll(`${packages}/`, "")
      .trimEnd();
    return text.split(/\n(?=\S)/);
  } finally {
    rmSync(folder, { recursive: true, force: true });
  }
}
