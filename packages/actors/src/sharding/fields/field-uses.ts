/**
 * Lists what the source of one class does with the members of `this`. It judges nothing: `changing-fields.ts` does.
 *
 * The source is what the program's compiler has left, so it has no types, and may be minified. Variables are told apart
 * by their names within one member of the class, which is exact enough for a refusal that one empty method ends.
 */
import type { AnyNode, CallExpression } from "acorn";
import { loadParser } from "./parser.cjs";

/**
 * - `assigns`: the field itself gets a value.
 * - `mutates`: a part of its object is assigned, or a method such as `push` is called.
 * - `affects`: another method of its object is called, and the result is not used.
 * - `hands on`: its object is the first argument of a call whose result is not used, as in `applyUpdate(this.#doc, …)`.
 * - `names`: any use that says nothing about a change, such as an awaited call of a client.
 */
export type UseKind = "assigns" | "mutates" | "affects" | "hands on" | "reads" | "names";

export interface FieldUse {
  /** With `#` if it is private. {@link ANY_FIELD} if the name is computed. */
  readonly name: string;
  readonly kind: UseKind;
  /** The method, accessor or field in whose code the use is. */
  readonly member: string;
  /** Whether that code runs while the instance is constructed. */
  readonly isInitial: boolean;
  /** The expression that is assigned. */
  readonly value?: AnyNode | null | undefined;
}

export interface ClassUses {
  readonly source: string;
  readonly uses: readonly FieldUse[];
  /** The names of its methods and accessors, also of the private ones. */
  readonly methods: ReadonlySet<string>;
  /** The members that await. */
  readonly awaiting: ReadonlySet<string>;
}

export const ANY_FIELD = "[…]";

/** The methods with which arrays, maps and sets change in place. */
const MUTATORS: ReadonlySet<string> = new Set(
  "set add delete clear push pop shift unshift splice sort reverse fill getOrInsert getOrInsertComputed".split(" "),
);

/** @throws SyntaxError if the source is no class of JavaScript */
export function usesIn(source: string): ClassUses {
  const options = { ecmaVersion: "latest", sourceType: "module", checkPrivateFields: false } as const;
  const parsed = loadParser().parseExpressionAt(source, 0, options);
  if (parsed.type !== "ClassExpression") throw new SyntaxError("The class is a plain function.");
  const found: Found = { source, uses: [], methods: new Set(), awaiting: new Set() };
  for (const element of parsed.body.body) {
    if (element.type === "StaticBlock" || element.static) continue;
    const [member, { value }] = [nameOf(element.key, element.computed), element];
    if (element.type === "MethodDefinition") found.methods.add(member);
    else found.uses.push({ name: member, kind: "assigns", member, isInitial: true, value });
    if (value) readMember(found, member, value, element.type === "PropertyDefinition");
  }
  return found;
}

type Found = ClassUses & { uses: FieldUse[]; methods: Set<string>; awaiting: Set<string> };

function readMember(found: Found, member: string, code: AnyNode, isField: boolean): void {
  /** The variables that hold `this` (as undefined), or the object of a field (as its name). */
  const aliases = new Map<string, string | undefined>();

  /** @param path the expression that stands for the field, and the nodes around it */
  const noteField = (name: string, path: Path, isAlias = false) => {
    const { kind, value } = useOf(path, found.source);
    if (isAlias && kind === "assigns") return void aliases.delete(nameOf(path[0], false));
    const [, parent] = path;
    if (parent?.type === "VariableDeclarator" && parent.id.type === "Identifier") aliases.set(parent.id.name, name);
    const isDeferred = path.some((node) => isFunction(node) && (isField || node !== code));
    found.uses.push({ name, kind, member, value, isInitial: (isField || member === "constructor") && !isDeferred });
  };

  const noteThis = (path: Path) => {
    const [self, parent, ...outer] = path;
    if (parent?.type === "MemberExpression" && parent.object === self) {
      noteField(nameOf(parent.property, parent.computed), [parent, ...outer]);
    } else if (parent?.type === "VariableDeclarator" && parent.id.type === "Identifier") {
      aliases.set(parent.id.name, undefined);
    } else if (parent?.type === "VariableDeclarator" && parent.id.type === "ObjectPattern") {
      for (const part of parent.id.properties) {
        if (part.type !== "Property" || part.value.type !== "Identifier") continue;
        aliases.set(part.value.name, nameOf(part.key, part.computed));
      }
    } else if (parent?.type === "CallExpression" && parent.arguments[0] === self) {
      const access = helperAccess(parent, found.source);
      const assignment = access?.isSet && { type: "AssignmentExpression", left: parent, right: access.value };
      if (access) noteField(access.name, [parent, ...(assignment ? [assignment as AnyNode] : []), ...outer]);
    }
  };

  const visit = (path: Path, hasThis: boolean) => {
    const [node, parent] = path;
    if (node.type === "AwaitExpression" || (node.type === "ForOfStatement" && node.await)) found.awaiting.add(member);
    if ((node.type === "ThisExpression" || node.type === "Super") && hasThis) noteThis(path);
    if (node.type === "Identifier" && aliases.has(node.name) && !isLabel(node, parent)) {
      const name = aliases.get(node.name);
      if (name === undefined) noteThis(path);
      else noteField(name, path, true);
    }
    const keepsThis = node === code || !["FunctionExpression", "FunctionDeclaration", "ClassBody"].includes(node.type);
    for (const child of Object.values(node).flat()) {
      if (typeof child?.type === "string") visit([child, ...path], hasThis && keepsThis);
    }
  };
  visit([code], true);
}

/** A node, and the nodes around it, the innermost first. */
type Path = readonly [AnyNode, ...AnyNode[]];

function useOf(path: Path, source: string): Pick<FieldUse, "kind" | "value"> {
  // Follow `this.a.b.c` to its end.
  const nodes = path.filter(({ type }) => type !== "ChainExpression");
  const depth = nodes.findIndex((node, at) => Reflect.get(nodes[at + 1] ?? {}, "object") !== node);
  const [node, parent, ...outer] = nodes.slice(depth) as [AnyNode, ...AnyNode[]];
  if (isTarget(node, parent, outer[0])) {
    return depth > 0 ? { kind: "mutates" } : { kind: "assigns", value: Reflect.get(parent ?? {}, "right") };
  }
  if (parent?.type !== "CallExpression") return { kind: "reads" };
  const isForEffect = isUnused([parent, ...outer]);
  if (parent.callee !== node) {
    if (parent.arguments[0] !== node) return { kind: "reads" };
    return { kind: calleeOf(parent, source) === "Object.assign" ? "mutates" : isForEffect ? "hands on" : "reads" };
  }
  // What is awaited does I/O, and changes no object in memory. An arrow function returns its last call by accident.
  if (node.type !== "MemberExpression" || depth === 0 || outer[0]?.type === "AwaitExpression") return { kind: "names" };
  const method = nameOf(node.property, node.computed);
  const isUsed = !isForEffect && outer[0]?.type !== "ArrowFunctionExpression";
  // `add` of a date or a decimal returns a new value.
  if (MUTATORS.has(method) && !(method === "add" && isUsed)) return { kind: "mutates" };
  return { kind: isForEffect ? "affects" : isUsed ? "reads" : "names" };
}

/** Whether an expression gets a value, or is deleted. */
function isTarget(node: AnyNode, parent: AnyNode | undefined, grandparent: AnyNode | undefined): boolean {
  if (parent?.type === "UnaryExpression") return parent.operator === "delete";
  if (parent?.type === "Property") return parent.value === node && grandparent?.type === "ObjectPattern";
  if (parent?.type === "AssignmentExpression" || parent?.type === "AssignmentPattern") return parent.left === node;
  return ["UpdateExpression", "ArrayPattern", "RestElement"].includes(parent?.type ?? "");
}

/** Whether the value of an expression is dropped, also in the forms that a minifier makes of statements. */
function isUnused([node, parent, ...outer]: Path): boolean {
  if (parent?.type === "UnaryExpression") return parent.operator === "void";
  if (parent?.type === "SequenceExpression" && parent.expressions.at(-1) !== node) return true;
  const isBranch = parent?.type === "ConditionalExpression" && parent.test !== node;
  const isLast =
    parent?.type === "SequenceExpression" || (parent?.type === "LogicalExpression" && parent.right === node);
  return isBranch || isLast ? isUnused([parent, ...outer]) : parent?.type === "ExpressionStatement";
}

/**
 * Recognises a call that stands for a field: `Object.assign(this, …)`, and the helpers that compilers write for targets
 * before ES2022, such as `__classPrivateFieldSet(this, _Cart_items, value)` and `_define_property(this, "items", value)`.
 */
function helperAccess(
  call: CallExpression,
  source: string,
): { name: string; isSet: boolean; value?: AnyNode | undefined } | undefined {
  const callee = calleeOf(call, source).toLowerCase().replaceAll("_", "");
  const has = (...words: string[]) => words.some((word) => callee.includes(word));
  const [, key, value, kind] = call.arguments;
  if (callee === "object.assign") return { name: ANY_FIELD, isSet: true };
  // TypeScript gives a private field its first value with `_Cart_items.set(this, value)`.
  const [owner, method] = calleeOf(call, source).split(".");
  if (owner?.startsWith("_") && method === "set") return { name: `#${owner}`, isSet: true, value: key };
  if (key === undefined || !has("private", "defineproperty", "publicfield")) return undefined;
  // TypeScript marks a private accessor with "a".
  if (kind?.type === "Literal" && kind.value === "a") return undefined;
  // SWC wraps the first value of a private field in a descriptor.
  const described = has("init") && value?.type === "ObjectExpression" ? value.properties.at(-1) : undefined;
  const name = key.type === "Identifier" ? `#${key.name}` : nameOf(key, true);
  return { name, isSet: !has("get", "method"), value: described?.type === "Property" ? described.value : value };
}

const calleeOf = ({ callee }: CallExpression, source: string) => source.slice(callee.start, callee.end);

const isFunction = ({ type }: AnyNode) => type.includes("Function");

/** Whether an identifier is the name of a property, and not a variable. */
function isLabel(node: AnyNode, parent: AnyNode | undefined): boolean {
  if (parent?.type === "MemberExpression") return parent.property === node && !parent.computed;
  return parent?.type === "Property" && parent.key === node && !parent.computed;
}

function nameOf(key: AnyNode, isComputed: boolean): string {
  if (key.type === "PrivateIdentifier") return `#${key.name}`;
  if (key.type === "Literal") return String(key.value);
  return key.type === "Identifier" && !isComputed ? key.name : ANY_FIELD;
}
