import type { Exceptions } from "../intended-changes.ts";
import { type DeclarationFile, type Declared, isForPrograms, type SyntaxNode } from "./declaration-files.ts";
import type { Uses } from "./type-uses.ts";

/** The suffix of declarations from a release. All other names refer to today's declarations. */
export const RELEASED = "$released";

/** Where today's packages export a declaration of a release. */
export interface Place {
  readonly module: string;
  readonly name: string;
  readonly isValue: boolean;
  /** Set for a class of which programs get only instances. */
  readonly hidesConstructor?: boolean;
}

/** A function or constant on one line that only compiles if the declaration is compatible. */
interface Comparison {
  readonly code: string;
  /** The message if it does not compile. */
  readonly fault: string;
}

/** Replaces a part of a text. */
type Edit = readonly [start: number, end: number, text: string];

/** Type arguments for conditional types, which the compiler can compare only with concrete arguments. */
const SAMPLES: Readonly<Record<string, string>> = {
  ActorRef: "<SampleActor>",
  MethodsOf: "<SampleActor>",
  Sender: "<SampleRef>",
};

/** Types that the comparisons use. */
export const HELPERS = `
import type { ActorRef, DistributedActor } from "@rollcall/cluster/actors";
export interface SampleActor extends DistributedActor<"plain" | "later" | "nothing" | "anything" | "fails"> {
  plain(name: string, times?: number): string[];
  later(...values: number[]): Promise<Map<string, Date>>;
  nothing(): void;
  anything(): any;
  fails(): never;
  local(): void;
}
export type SampleRef = ActorRef<SampleActor>;
/** The alternatives of a union that today's type no longer has. */
export type Lost<Then, Now> = Then extends unknown ? (true extends (Now extends Then ? true : never) ? never : Then) : never;
type Keys<T> = T extends unknown ? keyof T : never;
export type LostKeys<Then, Now> = Exclude<Keys<Then>, Keys<Now>>;
/** The members that parameters have lost. The compiler refuses them in an object literal. */
export type LostOptions<Then extends unknown[], Now extends unknown[]> = {
  [At in keyof Then]-?: At extends keyof Now ? LostKeys<Extract<Then[At], object>, Now[At]> : never;
}[number];
/** Programs rely on the codes in a table, and not on the texts that explain them. */
export type AnyTexts<T> = T extends Readonly<Record<string, string>> ? { readonly [Code in keyof T]: string } : T;
`;

/**
 * Creates a module with the declarations of a release, and with a comparison for each that programs can import.
 *
 * @param helpers the module that contains {@link HELPERS}
 * @returns the text, and for each line of a comparison (from 1) the message if it does not compile
 */
export function comparisonModule(
  { text, declared }: DeclarationFile,
  places: ReadonlyMap<Declared, Place>,
  uses: Uses,
  exceptions: Exceptions,
  helpers: string,
): { readonly text: string; readonly faults: ReadonlyMap<number, string> } {
  const edits: Edit[] = [];
  const imports = [`import type { AnyTexts, Lost, LostKeys, LostOptions, SampleActor, SampleRef } from "${helpers}";`];
  const comparisons: Comparison[] = [];
  for (const one of declared.values()) {
    const place = places.get(one);
    if (place === undefined) {
      for (const node of one.nodes) edits.push(...removalsFrom(one, node, exceptions));
      continue;
    }
    imports.push(`import { ${place.name} as ${one.name} } from "${place.module}"; export { ${one.name} };`);
    for (const node of one.nodes) edits.push(...editsOf(one, node, text, exceptions));
    if (one.name in exceptions.notForPrograms) continue;
    comparisons.push(
      ...comparisonsOf(one, place, uses, text),
      ...constructorComparisons(one, place, exceptions),
      ...subclassComparisons(one, place, exceptions, text),
    );
  }
  const head = [edited(text, edits), ...imports].join("\n");
  const from = head.split("\n").length + 1;
  return {
    text: [head, ...comparisons.map(({ code }) => code)].join("\n"),
    faults: new Map(comparisons.map(({ fault }, index) => [from + index, fault])),
  };
}

function comparisonsOf(declared: Declared, place: Place, { given, made }: Uses, text: string): Comparison[] {
  if (declared.isNominal && !given.has(declared)) return [];
  const [node] = declared.nodes as [SyntaxNode];
  const what = `${place.name} of ${place.module}`;
  const [now, then] = [declared.name, declared.name + RELEASED];
  if (place.isValue) {
    return [{ code: `const ${now}$value: AnyTexts<typeof ${then}> = ${now};`, fault: `${what} is not what it was` }];
  }
  const generics = genericsOf(node, text);
  const args = SAMPLES[now] ?? generics.args;
  const compare = (name: string, from: string, to: string, fault: string): Comparison => {
    const signature = `${now}$${name}${generics.parameters}(value: ${from}): ${to}`;
    return { code: `function ${signature} { return value; }`, fault: `${what} ${fault}` };
  };
  const isPlainAlias = node.type === "TSTypeAliasDeclaration" && args === "";
  const isGiven = given.has(declared) || !made.has(declared);
  return [
    ...(isGiven && isPlainAlias ? [compare("given", `Lost<${then}, ${now}>`, "never", "has lost an alternative")] : []),
    ...(isGiven && !isPlainAlias ? [compare("given", now + args, then + args, "is not what it was")] : []),
    ...(made.has(declared)
      ? [
          compare("made", then + args, now + args, "is not accepted as it was"),
          compare("members", `LostKeys<${then}${args}, ${now}${args}>`, "never", "has lost a member"),
        ]
      : []),
  ];
}

/** The comparison of two classes accepts a constructor that asks for more, so its parameters need one of their own. */
function constructorComparisons(declared: Declared, place: Place, exceptions: Exceptions): Comparison[] {
  const { name } = declared;
  const own = classMembersOf(declared).find(({ kind }) => kind === "constructor");
  if (place.hidesConstructor || !own || own.accessibility || !isForPrograms(declared, own, exceptions)) return [];
  const taking = (version: string) => `(...args: ConstructorParameters<typeof ${version}>) => void`;
  const code = `function ${name}$new(value: ${taking(name)}): ${taking(name + RELEASED)} { return value; }`;
  const what = `the constructor of ${place.name} of ${place.module}`;
  const lost = `LostOptions<ConstructorParameters<typeof ${name}${RELEASED}>, ConstructorParameters<typeof ${name}>>`;
  return [
    { code, fault: `${what} does not accept what it did` },
    { code: `function ${name}$options(value: ${lost}): never { return value; }`, fault: `${what} has lost an option` },
  ];
}

/** The comparison of two classes leaves out protected members. A subclass uses them, and can override them. */
function subclassComparisons(declared: Declared, place: Place, exceptions: Exceptions, text: string): Comparison[] {
  if (!place.isValue) return [];
  const { name, nodes } = declared;
  const members = classMembersOf(declared).filter((member) => {
    const { accessibility, kind } = member;
    return accessibility === "protected" && kind !== "constructor" && isForPrograms(declared, member, exceptions);
  });
  const { parameters, args } = genericsOf(nodes[0] as SyntaxNode, text);
  return [...Map.groupBy(members, ({ key }): string => key.name)].flatMap(([member, overloads]) => {
    const what = `the protected member ${member} of ${place.name} of ${place.module}`;
    const subclass = `${name}$with$${member}`;
    const body = overloads.map(({ start, end }) => text.slice(start, end).replaceAll("\n", " ")).join(" ");
    // A subclass uses the fields that it inherits, and overrides only methods and accessors.
    const base = overloads[0]?.type === "PropertyDefinition" ? "" : `extends ${name}${args}`;
    const [now, then] = [name, subclass].map((type) => `${type}${args}["${member}"]`);
    return [
      {
        code: `declare abstract class ${subclass}${parameters} ${base} { ${body} }`,
        fault: `${what} cannot be overridden as it was`,
      },
      {
        code: `function ${subclass}$used${parameters}(value: ${now}): ${then} { return value; }`,
        fault: `${what} is not what it was`,
      },
    ];
  });
}

function classMembersOf({ nodes: [node] }: Declared): SyntaxNode[] {
  return node?.type === "ClassDeclaration" ? node.body.body : [];
}

/** The type parameters of a declaration as they are written, and as arguments. Both are empty if it has none. */
function genericsOf({ typeParameters }: SyntaxNode, text: string): { parameters: string; args: string } {
  const { start = 0, end = 0, params = [] } = typeParameters ?? {};
  const names: string[] = params.map(({ name }: SyntaxNode) => name.name);
  return { parameters: text.slice(start, end), args: names.length === 0 ? "" : `<${names.join(", ")}>` };
}

/** Renames a declaration, makes it local to its module, and removes members that programs cannot use. */
function editsOf(declared: Declared, node: SyntaxNode, text: string, exceptions: Exceptions): Edit[] {
  const ids: SyntaxNode[] = node.declarations?.map(({ id }: SyntaxNode) => id) ?? [node.id];
  const names = ids.filter(({ name }) => name === declared.name).map((id) => id.start + declared.name.length);
  const members: SyntaxNode[] = Array.isArray(node.body?.body) ? node.body.body : [];
  const keys = members.map((member) => text.slice(member.start, signatureOf(member, text)));
  const keyword = text.endsWith("export ", node.start) ? node.start - "export ".length : node.start;
  return [
    [keyword, node.start, ""],
    ...names.map((end): Edit => [end, end, RELEASED]),
    ...members.flatMap((member, index): Edit[] => {
      const { start, end, accessibility, kind } = member;
      if (kind === "constructor" && accessibility === "private") return [];
      if (!isForPrograms(declared, member, exceptions) || accessibility === "protected") {
        return [[start, end, kind === "constructor" ? "constructor(...ours: any);" : ""]];
      }
      if (kind !== "method") return [];
      // Methods may accept fewer types without an error of the compiler. Properties may not.
      const isFirst = keys[index] !== keys[index - 1];
      const signature = signatureOf(member, text);
      const last = text[end - 1] === ";" ? end - 1 : end;
      return [
        [isFirst ? signature : start, signature, isFirst ? ": { " : ""],
        [last, last, keys[index] === keys[index + 1] ? "" : " }"],
      ];
    }),
  ];
}

/** Removes members that programs should not use from a type that is not exported itself. */
function removalsFrom({ name }: Declared, { body }: SyntaxNode, { notForPrograms }: Exceptions): Edit[] {
  const members: SyntaxNode[] = Array.isArray(body?.body) ? body.body : [];
  return members
    .filter(({ key }) => `${name}.${key?.name}` in notForPrograms)
    .map(({ start, end }): Edit => [start, end, ""]);
}

/** The position of a method's type parameters or parameters. */
function signatureOf({ key, value, typeParameters, end }: SyntaxNode, text: string): number {
  return value?.start ?? typeParameters?.start ?? (key ? text.indexOf("(", key.end) : end);
}

function edited(text: string, edits: readonly Edit[]): string {
  let result = text;
  for (const [start, end, replacement] of edits.toSorted((a, b) => b[0] - a[0])) {
    result = result.slice(0, start) + replacement + result.slice(end);
  }
  return result;
}
