import { beforeAll, describe, expect, it } from "vitest";
import { Fixture } from "../workspace/fixture.ts";
import { incompatibilities } from "./support/compatibility.ts";

const INTERNAL_ENTRIES = ["internal", "traffic/internal"];
const START = "export declare function start(options: Options): void;";
const STATUS = "export declare function status(): Status;";
const CASE = "export declare const testCase: { run(context: Context): void }; export {};";
const actorWith = (context: string) => `export declare abstract class Actor { protected get context(): ${context}; }`;
const loaderOf = (members: string) =>
  `declare class Link { ${members} } export declare const load: () => Promise<{ Link: typeof Link }>; export {};`;
/** Separates an entry from the module that the entry imports as `./lazy.js`. */
const LAZY = "\n// lazy.d.ts\n";
const moduleWith = (members: string, result = 'typeof import("./lazy.js")') =>
  `export declare const load: () => Promise<${result}>;${LAZY}export declare class Link { #private; ${members} }`;

/** A change, the declarations before and after it, and the expected message. */
const CHANGES: readonly (readonly [what: string, then: string, now: string, said?: RegExp])[] = [
  ["an export that is removed", "export declare const a: 1;", "export {};", /an export is missing: .* 'a'/],
  [
    "an option that is renamed",
    `export interface Options { readonly retries?: number; readonly name?: string } ${START}`,
    `export interface Options { readonly attempts?: number; readonly name?: string } ${START}`,
    /Options .* has lost a member: .*"retries"/,
  ],
  [
    "an option that becomes required",
    `export interface Options { readonly retries?: number } ${START}`,
    `export interface Options { readonly retries: number } ${START}`,
    /Options .* is not accepted as it was: .*'retries'/s,
  ],
  [
    "a new required option",
    `export interface Options { readonly retries?: number } ${START}`,
    `export interface Options { readonly retries?: number; readonly url: string } ${START}`,
    /Options .* is not accepted as it was: .*'url'/s,
  ],
  [
    "an option that accepts fewer types",
    `export type Options = { readonly url: string | string[] }; ${START}`,
    `export type Options = { readonly url: string }; ${START}`,
    /Options .* is not accepted as it was/,
  ],
  [
    "a new option",
    `export interface Options { readonly url: string } ${START}`,
    `export interface Options { readonly url: string | URL; readonly retries?: number } ${START}`,
  ],
  [
    "an additional method of an interface that users implement",
    "export interface Logger { info(text: string): void } export declare function log(to: Logger): void;",
    "export interface Logger { info(text: string): void; warn(): void } export declare function log(to: Logger): void;",
    /Logger .* is not accepted as it was: .*'warn'/s,
  ],
  [
    "a parameter that accepts fewer types",
    "export declare class Cluster { join(to: string | URL): void }",
    "export declare class Cluster { join(to: string): void }",
    /Cluster .* is not what it was: .*'join'/s,
  ],
  [
    "a new required member of a constructor's parameter",
    "interface Host { a: 1 } export declare class Slot { constructor(host: Host) } export {};",
    "interface Host { a: 1; b: 1 } export declare class Slot { constructor(host: Host) } export {};",
    /constructor of Slot .* does not accept what it did: .*'b'/s,
  ],
  [
    "a new required member for the constructor of a class that is exported as a type",
    "declare class Shard { #private; constructor(host: { a: 1 }) } export type { Shard };",
    "declare class Shard { #private; constructor(host: { a: 1; b: 1 }) } export type { Shard };",
    /constructor of Shard .* does not accept what it did: .*'b'/s,
  ],
  [
    "a new optional member and a new optional parameter of a constructor",
    "export declare class Seat { constructor(host: { a: 1 }) }",
    "export declare class Seat { constructor(host: { a: 1; b?: 1 }, more?: 1) }",
  ],
  [
    "a new required option of a class in a module that a function loads",
    moduleWith("constructor(context: { a: 1 })"),
    moduleWith("constructor(context: { a: 1; b: 1 })"),
    /constructor of Link .* does not accept what it did: .*'b'/s,
  ],
  [
    "a renamed optional option of a class in a module that a function loads",
    moduleWith("constructor(context: { a: 1; b?: 1 })"),
    moduleWith("constructor(context: { a: 1; c?: 1 })"),
    /constructor of Link .* has lost an option: .*"b"/s,
  ],
  [
    "a new method and a new optional option of a class in a module that a function loads",
    moduleWith("constructor(context: { a: 1 })"),
    moduleWith("constructor(context: { a: 1; b?: 1 }); end(): void"),
  ],
  [
    "a removed member of a class that a result names with an import type",
    moduleWith("end(): void", 'import("./lazy.js").Link'),
    moduleWith("", 'import("./lazy.js").Link'),
    /Link .* is not what it was: .*'end'/s,
  ],
  [
    "a new required option of a class that a function returns",
    loaderOf("constructor(context: { a: 1 })"),
    loaderOf("constructor(context: { a: 1; b: 1 })"),
    /constructor of Link .* does not accept what it did: .*'b'/s,
  ],
  [
    "a removed static member of a class that a function returns",
    loaderOf("#private; static open(): void"),
    loaderOf("#private;"),
    /Link .* is not what it was: .*'open'/s,
  ],
  [
    "a removed overload of a method",
    "export declare class Cluster { join(): void; join(to: string): void }",
    "export declare class Cluster { join(to: string): void }",
    /Cluster .* is not what it was: .*'join'/s,
  ],
  [
    "a parameter that becomes required",
    "export declare function start(name?: string): void;",
    "export declare function start(name: string): void;",
    /start .* is not what it was/,
  ],
  [
    "new methods, optional parameters and overloads",
    "export declare class Cluster { #private; private constructor(); join(to: string): void }",
    "export declare class Cluster { #private; private constructor(); join(to: string, how?: 1): void; join(): void; leave(): void }",
  ],
  [
    "a removed member of a result",
    `export interface Status { readonly at: number; readonly up: boolean } ${STATUS}`,
    `export interface Status { readonly at: number } ${STATUS}`,
    /Status .* is not what it was: .*'up'/s,
  ],
  [
    "a new member of a result",
    `export interface Status { readonly at: number } ${STATUS}`,
    `export interface Status { readonly at: number; readonly up: boolean } ${STATUS}`,
  ],
  [
    "a removed alternative of a union",
    `export type Status = "up" | "down"; ${STATUS}`,
    `export type Status = "up"; ${STATUS}`,
    /Status .* has lost an alternative: .*"down"/,
  ],
  [
    "a code that is removed from a table",
    'export declare const CODES: Readonly<{ readonly LOST: "gone"; readonly FULL: "no room" }>;',
    'export declare const CODES: Readonly<{ readonly LOST: "gone" }>;',
    /CODES .* is not what it was: .*'FULL'/s,
  ],
  [
    "a new text for a code",
    'export declare const CODES: Readonly<{ readonly LOST: "gone" }>;',
    'export declare const CODES: Readonly<{ readonly LOST: "the connection was lost" }>;',
  ],
  [
    "a new member of a class that is not exported",
    `declare class Context { #private; wait(): void } ${CASE}`,
    `declare class Context { #private; wait(): void; skip(): void } ${CASE}`,
  ],
  [
    "a removed member of a class that is not exported",
    "declare class Letters { #private; end(): void } export declare const letters: Letters; export {};",
    "declare class Letters { #private; } export declare const letters: Letters; export {};",
    /Letters .* is not what it was: .*'end'/s,
  ],
  [
    "a parameter that accepts fewer types, in a renamed class that is not exported",
    "declare class Clearance { #private; ask(of: 1 | 2): void } export declare const vote: Clearance; export {};",
    "declare class PreVote { #private; ask(of: 1): void } export declare const vote: PreVote; export {};",
    /PreVote .* is not what it was: .*'ask'/s,
  ],
  [
    "a new required member of a type that a subclass can supply, as a test double does",
    `export interface Context { id: string } ${actorWith("Context")}`,
    `export interface Context { id: string; key: string } ${actorWith("Context")}`,
    /Context .* is not accepted as it was: .*'key'/s,
  ],
  [
    "a new required member of a part of a test double",
    `export interface Storage { get(): 1 } export interface Context { readonly storage: Storage } ${actorWith("Context")}`,
    `export interface Storage { get(): 1; list(): 1 } export interface Context { readonly storage: Storage } ${actorWith("Context")}`,
    /Storage .* is not accepted as it was: .*'list'/s,
  ],
  [
    "a protected member that gets a type with more members",
    `export interface Context { id: string } ${actorWith("Context")}`,
    `export interface Context { id: string } export interface Keyed extends Context { key: string } ${actorWith("Keyed")}`,
    /member context of Actor .* cannot be overridden as it was: .*'key'/s,
  ],
  [
    "a new optional member of a test double",
    `export interface Context { id: string } ${actorWith("Context")}`,
    `export interface Context { id: string; key?: string } ${actorWith("Context")}`,
  ],
  [
    "a removed protected member",
    actorWith("string"),
    "export declare abstract class Actor {}",
    /member context of Actor .* is not what it was/,
  ],
  [
    "a type with a symbol as its brand",
    "declare const REF: unique symbol; export interface Ref { readonly [REF]: 1 } export declare function stop(ref: Ref): void;",
    "declare const REF: unique symbol; export interface Ref { readonly [REF]: 1 } export declare function stop(ref: Ref): void;",
  ],
  [
    "a new alternative of a union",
    `export type Status = "up"; ${STATUS}`,
    `export type Status = "up" | "down"; ${STATUS}`,
  ],
];

describe("the comparison of a release with today's packages", () => {
  let found: readonly string[] = [];

  // Compile all changes together, each in its own module, because starting the compiler is slow.
  beforeAll(() => {
    using release = packageOf(
      CHANGES.map(([, then]) => then),
      "export declare const shared: 1;",
    );
    using today = packageOf(
      CHANGES.map(([, , now]) => now),
      "export {};",
    );
    found = incompatibilities(release.root, today.root);
  });

  const cases = CHANGES.map(([what, , , said], index) => ({ does: said ? "reports" : "accepts", what, said, index }));
  it.each(cases)("$does $what", ({ said, index }) => {
    const messages = found.filter((message) => new RegExp(`change-${index}\\b`).test(message));
    expect(messages).toEqual(said ? [expect.stringMatching(said)] : []);
  });

  it.each(INTERNAL_ENTRIES)("accepts an export that is removed from the entry %s", (entry) => {
    expect(found.filter((message) => message.includes(`@rollcall/core/${entry}`))).toEqual([]);
  });
});

/** A built core package with one module for each of these declarations. @param internal what its internal entries declare */
function packageOf(declarations: readonly string[], internal: string): Fixture {
  const modules = [
    ...declarations.map((text, index) => [`change-${index}`, text] as const),
    ...INTERNAL_ENTRIES.map((entry) => [entry, internal] as const),
  ];
  const exports = modules.map(([entry]) => [`./${entry}`, { types: `./dist/${entry}/index.d.ts` }]);
  const manifest = { name: "@rollcall/core", version: "0.0.0", type: "module", exports: Object.fromEntries(exports) };
  const fixture = new Fixture({ "packages/core/package.json": JSON.stringify(manifest) });
  for (const [entry, text] of modules) {
    const [index = "", lazy] = text.split(LAZY);
    fixture.write(`packages/core/dist/${entry}/index.d.ts`, index);
    if (lazy !== undefined) fixture.write(`packages/core/dist/${entry}/lazy.d.ts`, lazy);
  }
  return fixture;
}
