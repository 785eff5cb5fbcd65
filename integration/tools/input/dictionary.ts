/** Words that may mean more than data to JavaScript, to Rollcall, or to a library that Rollcall bundles. */
import { globSync, readFileSync } from "node:fs";
import { join } from "node:path";
import type { Packages } from "../../released/support/released-packages.ts";
import { BUILT_IN_PROTOTYPES } from "./built-ins.ts";

export interface Dictionary {
  /** The members of built-in prototypes. */
  readonly members: readonly string[];
  /** The members that each object inherits, and the members that the code reads without calling them. */
  readonly hooks: readonly string[];
  /** Tags and prefixes in the strings of the code, such as `$entity.`, and property names of the form `__name__`. */
  readonly tags: readonly string[];
  /** All property names in the code. */
  readonly properties: readonly string[];
  /** Strings that encodings, indexes and separators treat specially. Some differ only in a lone surrogate. */
  readonly oddities: readonly string[];
}

// A backslash alone is missing, because the test could not parse its own input: after `JSON.parse` of Node.js 24.20 has
// seen that key, it can return it in place of another escaped key of one character, such as a line break.
const ODDITIES = [
  ...["cut\ud83d", "cut\ud83e", "cut\ufffd", "\ude00cut", "\ud83d", "😀", "\u00e9", "e\u0301", "\ufeffa", "\u2028"],
  ...["", " ", " a  b ", "\0", "\0a", "a\nb", '"', "\\a", "*", "a*", "$", "$61", "%", "%61", ".", "..", "/", ":", ","],
  ...["0", "-0", "-1", "1e3", "4294967295", "null", "undefined", "http://user:word@name/", "x".repeat(200)],
  "long".repeat(300),
];

const CODE = "packages/{actors,cluster,core,entities,management,schedule,socket.io,topics}/dist/**/*.js";

/** Reads the words from the build, so that a new tag or a new version of a library is tried without a change here. */
export function dictionaryOf({ folder }: Packages): Dictionary {
  const code = globSync(CODE, { cwd: folder })
    .map((file) => readFileSync(join(folder, file), "utf8"))
    .join("\n")
    .replaceAll(/^\s*(\/\/|\/?\*).*$/gm, "");
  const found = (pattern: RegExp) => distinct([...code.matchAll(pattern)].map(([, word]) => word as string));
  const members = distinct(BUILT_IN_PROTOTYPES.flatMap((prototype) => Object.getOwnPropertyNames(prototype)));
  const properties = found(/[\w)\]?]\.([A-Za-z_$][\w$]*)/g);
  const uncalled = new Set(found(/[\w)\]?]\.([A-Za-z_$][\w$]*)(?![\w$(])/g));
  return {
    members,
    hooks: members.filter((member) => member in Object.prototype || uncalled.has(member)),
    tags: distinct([
      ...found(/["`]([$@~][A-Za-z][\w.:-]*|rollcall[.:][\w.:-]*)(?:["`]|\$\{)/g),
      ...properties.filter((name) => /^__\w+__$/.test(name)),
    ]),
    properties,
    oddities: ODDITIES,
  };
}

const distinct = (words: readonly string[]) => [...new Set(words)].sort();
