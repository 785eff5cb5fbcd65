import { globSync } from "node:fs";
import { join } from "node:path";
import type { ESTree } from "vite";
import { memberNames } from "../../../scripts/lib/frozen-classes.ts";
import { workspacePackages } from "../../../scripts/lib/workspace.ts";
import { currentName } from "../renamed-classes.ts";
import { childrenOf, DeclarationFiles, type Declared, type SyntaxNode } from "./declaration-files.ts";
import type { Packages } from "./released-packages.ts";

interface DeprecatedClass {
  /** As it is called today. */
  readonly name: string;
  /** Sorted, and each name once. */
  readonly members: readonly string[];
  /** Whether programs can import the class itself, and so reach its constructor and static members. */
  readonly isValue: boolean;
}

/** The classes of actors that public entries expose only through `deprecated.ts`, directly or in other declarations. */
export function deprecatedClasses({ folder }: Packages): DeprecatedClass[] {
  const files = new DeclarationFiles(folder, workspacePackages(folder));
  const actors = join(folder, "packages/actors");
  const [source = ""] = globSync("**/deprecated.ts", { cwd: join(actors, "src") });
  const deprecated = [...files.exportsOf(join(actors, "dist", source.replace(/\.ts$/, ".d.ts"))).values()];
  const all = files.modules.flatMap((module) => [...files.exportsOf(files.resolve("", module) ?? "").values()]);
  const roots = deprecated.map(({ declared }) => declared);
  const otherRoots = all.map(({ declared }) => declared).filter((declared) => !roots.includes(declared));
  return [...reachedFrom(roots, files).difference(reachedFrom(otherRoots, files))]
    .filter(({ file, nodes }) => file.startsWith(actors) && nodes[0]?.type === "ClassDeclaration")
    .map((one) => ({
      name: currentName(one.name),
      members: [...new Set(memberNames(one.nodes[0] as ESTree.Class, files.read(one.file).text))].sort(),
      isValue: deprecated.some(({ declared, isValue }) => declared === one && isValue),
    }));
}

/** These declarations and all that they mention. An `implements` clause gives a program no access to a type. */
function reachedFrom(roots: readonly Declared[], files: DeclarationFiles): Set<Declared> {
  const reached = new Set(roots);
  for (const { file, nodes } of reached) for (const node of nodes) visit(file, node);
  return reached;

  function visit(file: string, node: SyntaxNode): void {
    if (node.type === "TSClassImplements") return;
    for (const meant of files.mentionedBy(file, node)) reached.add(meant);
    for (const child of childrenOf(node)) visit(file, child);
  }
}
