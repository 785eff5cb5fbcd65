import type { Exceptions } from "../intended-changes.ts";
import {
  childrenOf,
  type DeclarationFiles,
  type Declared,
  isForPrograms,
  isType,
  type SyntaxNode,
} from "./declaration-files.ts";

/** How programs use the values of a type. */
export interface Uses {
  /** Programs read them: members may be added but not removed. */
  readonly given: ReadonlySet<Declared>;
  /** Programs create them, such as options, implementations and test doubles: new members have to be optional. */
  readonly made: ReadonlySet<Declared>;
  /** Classes that programs get through `typeof`, also as part of a module. Programs can call their constructors. */
  readonly constructed: ReadonlySet<Declared>;
}

type Use = "given" | "made";

/** Finds out how programs use the types in the signatures of exported functions, constants and classes. */
export function usesOf(files: DeclarationFiles, exported: Iterable<Declared>, exceptions: Exceptions): Uses {
  const uses = { given: new Set<Declared>(), made: new Set<Declared>(), constructed: new Set<Declared>() };
  for (const declared of exported) if (!isType(declared.nodes[0])) enter(declared, "given");
  return uses;

  function enter(declared: Declared, wanted: Use): void {
    // A class that is only a parameter is out of a program's reach, unless it is exported.
    if (declared.isNominal && wanted === "made") return;
    // Programs read the instances of a class, even if they call its constructor.
    const isOurs = declared.nodes[0]?.type === "ClassDeclaration" || declared.name in exceptions.madeByRollcall;
    const use = isOurs ? "given" : wanted;
    if (uses[use].has(declared)) return;
    uses[use].add(declared);
    for (const node of declared.nodes) visit(declared, node, use);
  }

  function visit(within: Declared, node: SyntaxNode, use: Use): void {
    for (const meant of files.mentionedBy(within.file, node)) {
      const isClass = meant.nodes[0]?.type === "ClassDeclaration";
      if (isClass && node.type === "TSTypeQuery" && use === "given") uses.constructed.add(meant);
      enter(meant, use);
    }
    for (const child of childrenOf(node)) {
      if (!isForPrograms(within, child, exceptions)) continue;
      visit(within, child, useOf(child, node, use));
      // The compiler infers the members of a result without `readonly`, so they look like settings.
      if (node.type === "TSTypeLiteral" && child.typeAnnotation) visit(within, child.typeAnnotation, use);
      // A subclass can override the member, as a test does that gives an actor a context of its own.
      if (child.accessibility === "protected") visit(within, child, "made");
    }
  }
}

function useOf(node: SyntaxNode, parent: SyntaxNode, use: Use): Use {
  const isTaken = parent.params?.includes(node) || parent.typeParameters === node;
  if (isTaken && !parent.type.startsWith("TSTypeParameter")) return use === "given" ? "made" : "given";
  // Programs replace a setting as a whole, unless it is a group of settings.
  const isSetting = parent.type === "TSPropertySignature" && !parent.readonly && node === parent.typeAnnotation;
  return isSetting && node.typeAnnotation.type !== "TSTypeLiteral" ? "made" : use;
}
