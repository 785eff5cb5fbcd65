import { readFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { parseSync } from "vite";
import { SCOPE, type WorkspacePackage } from "../../../scripts/lib/workspace.ts";
import type { Exceptions } from "../intended-changes.ts";

/** A node of the syntax tree, in the format of ESTree with TypeScript. */
export interface SyntaxNode {
  readonly type: string;
  readonly start: number;
  readonly end: number;
  // biome-ignore lint/suspicious/noExplicitAny: which members there are depends on the type
  readonly [key: string]: any;
}

/** All declarations of one name in a file. Functions may have several. */
export interface Declared {
  readonly file: string;
  readonly name: string;
  readonly nodes: readonly SyntaxNode[];
  /** Whether it is a class with private fields. No other object can take the place of its instances. */
  readonly isNominal: boolean;
}

/** An export of a module. */
export interface Exported {
  readonly declared: Declared;
  /** False for types, and for exports by `export type`. */
  readonly isValue: boolean;
}

export interface DeclarationFile {
  readonly text: string;
  readonly statements: readonly SyntaxNode[];
  /** The top-level declarations, exported or not. */
  readonly declared: ReadonlyMap<string, Declared>;
}

const WAS_PRIVATE = "/* #private */";

/** Reads the `.d.ts` files of built packages, and resolves names to declarations. */
export class DeclarationFiles {
  readonly #root: string;
  readonly #packages: readonly WorkspacePackage[];
  readonly #files = new Map<string, DeclarationFile>();
  readonly #exports = new Map<string, ReadonlyMap<string, Exported>>();

  constructor(root: string, packages: readonly WorkspacePackage[]) {
    this.#root = root;
    this.#packages = packages;
  }

  /** The files read so far, by path. */
  get all(): ReadonlyMap<string, DeclarationFile> {
    return this.#files;
  }

  /** The public entry points of the packages: `@rollcall/core`, `@rollcall/cluster/actors`. No `internal` entry is public. */
  get modules(): string[] {
    return this.#packages.flatMap(({ manifest }) =>
      Object.entries(manifest.exports ?? {}).flatMap(([path, target]) => {
        return typeof target === "object" && target.types !== undefined && !path.endsWith("/internal")
          ? [manifest.name + path.slice(1)]
          : [];
      }),
    );
  }

  /** The exports of a module by name, without those of external packages. */
  exportsOf(file: string): ReadonlyMap<string, Exported> {
    const known = this.#exports.get(file);
    if (known !== undefined) return known;
    const { statements, declared } = this.read(file);
    const found = new Map<string, Exported>();
    for (const statement of statements) {
      const from = statement.source && this.resolve(file, statement.source.value);
      if (statement.type === "ExportAllDeclaration" && from !== undefined) {
        for (const [name, exported] of this.exportsOf(from)) found.set(name, exported);
      }
      if (statement.type !== "ExportNamedDeclaration") continue;
      for (const name of namesDeclared(statement.declaration)) {
        found.set(name, { declared: declared.get(name) as Declared, isValue: !isType(statement.declaration) });
      }
      for (const { local, exported, exportKind } of statement.specifiers) {
        const isTypeOnly = statement.exportKind === "type" || exportKind === "type";
        const what = from
          ? this.exportsOf(from).get(local.name)
          : statement.source === null && this.#local(file, local.name);
        if (what) found.set(exported.name, { ...what, isValue: what.isValue && !isTypeOnly });
      }
    }
    this.#exports.set(file, found);
    return found;
  }

  /** The declarations that a node names, except for external ones. `typeof import("…")` names all values of the module. */
  mentionedBy(file: string, node: SyntaxNode): Declared[] {
    const target = node.typeName ?? node.exprName ?? node.expression ?? node.superClass ?? node;
    if (target.type !== "TSImportType") {
      const found = target !== node && target.type === "Identifier" && this.#local(file, target.name);
      return found ? [found.declared] : [];
    }
    const module = this.resolve(file, target.source.value);
    return [...(module === undefined ? [] : this.exportsOf(module))]
      .filter(([name, { isValue }]) => (target.qualifier ? name === target.qualifier.name : isValue))
      .map(([, { declared }]) => declared);
  }

  #local(file: string, name: string): Exported | undefined {
    const { statements, declared } = this.read(file);
    const here = declared.get(name);
    if (here !== undefined) return { declared: here, isValue: !isType(here.nodes[0]) };
    for (const { type, source, specifiers } of statements) {
      if (type !== "ImportDeclaration") continue;
      const specifier = specifiers.find(({ local }: SyntaxNode) => local.name === name);
      const from = specifier && this.resolve(file, source.value);
      if (from !== undefined) return this.exportsOf(from).get(specifier.imported?.name);
    }
    return undefined;
  }

  read(file: string): DeclarationFile {
    const known = this.#files.get(file);
    if (known !== undefined) return known;
    // Classes are compared structurally. A private field would make them nominal.
    const text = withNamedSymbols(readFileSync(file, "utf8")).replaceAll("#private;", WAS_PRIVATE);
    const statements = parseSync(file, text).program.body as unknown as SyntaxNode[];
    const declared = new Map<string, Declared>();
    for (const statement of statements) {
      const node = statement.type === "ExportNamedDeclaration" ? statement.declaration : statement;
      for (const name of namesDeclared(node)) {
        const isNominal = text.slice(node.start, node.end).includes(WAS_PRIVATE);
        declared.set(name, { file, name, nodes: [...(declared.get(name)?.nodes ?? []), node], isNominal });
      }
    }
    const read = { text, statements, declared };
    this.#files.set(file, read);
    return read;
  }

  /** Resolves an import to a file; undefined for external packages. */
  resolve(from: string, specifier: string): string | undefined {
    if (specifier.startsWith(".")) return join(dirname(from), specifier.replace(/\.js$/, ".d.ts"));
    const [scope, name, ...path] = specifier.split("/");
    if (`${scope}/` !== SCOPE) return undefined;
    const pkg = this.#packages.find(({ shortName }) => shortName === name);
    const target = pkg?.manifest.exports?.[[".", ...path].join("/")];
    return typeof target === "object" ? join(this.#root, pkg?.folder ?? "", target.types ?? "") : undefined;
  }
}

function namesDeclared(node: SyntaxNode | null): string[] {
  if (node?.type === "VariableDeclaration") return node.declarations.map(({ id }: SyntaxNode) => id.name);
  return node?.id?.name === undefined ? [] : [node.id.name];
}

export function isType(node: SyntaxNode | undefined): boolean {
  return node?.type === "TSInterfaceDeclaration" || node?.type === "TSTypeAliasDeclaration";
}

/** The direct children of a node. */
export function childrenOf(node: SyntaxNode): SyntaxNode[] {
  const isNode = (value: unknown): value is SyntaxNode => typeof (value as SyntaxNode | null)?.type === "string";
  return Object.values(node).flat().filter(isNode);
}

/** Whether programs can use a member of a class or interface. True for all other nodes. */
export function isForPrograms({ name }: Declared, member: SyntaxNode, { notForPrograms }: Exceptions): boolean {
  const { type, key, accessibility, computed, optional } = member;
  if (!/^(MethodDefinition|PropertyDefinition|TSMethodSignature|TSPropertySignature)$/.test(type)) return true;
  // Our own symbols are not exported. Standard ones are members of `Symbol`. A brand identifies its interface.
  const isBrand = type === "TSPropertySignature" && !optional;
  const isHidden = computed && key.type === "Identifier" && !isBrand;
  return !isHidden && accessibility !== "private" && !(`${name}.${key.name}` in notForPrograms);
}

/** Replaces each unique symbol with its name as a string, so that the symbols of two builds are equal. */
export function withNamedSymbols(declarations: string): string {
  return declarations.replaceAll(/\bconst (\w+): unique symbol;/g, 'const $1: "symbol $1";');
}
