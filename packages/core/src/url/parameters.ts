import { fileError, looksSecret, secretText } from "../text/secrets.js";
import type { AdapterDescription, UrlOptionType } from "./adapter-description.js";
import { decode, invalidUrl, listOf } from "./url-text.js";

const NAME = /^[a-z][\w[\]-]*(\..+)?$/is;
/** A second `?`, or another separator than `&`. The secret would become a part of the previous value. */
const SWALLOWED_SECRET = /^(?!\w+:\/\/).*[?;,#\s][\w.]*(token|pass|password|secret)=/is;

/** `any` reads `true` and `false` as booleans, and all else as a string. */
type Type = UrlOptionType | "any" | "string";

/** How URLs are read for a description without `optionTypes`. The name of an option then decides its type. */
const UNDECLARED: readonly [RegExp, Type][] = [
  [/Ms$|(^|\.)(defaultPort|maxBytes|maxInstances|ndots|port)$/, "number"],
  [/(^|\.)(interfaces|searchDomains|servers|urls)$/, "list"],
  [/^(client|ec2Client)$/, "object"],
  [/^tls$/, "group"],
];

/** `datacenter=dc2&tls.ca=@ca.pem` becomes `{ datacenter: "dc2", tls: { ca: "-----BEGIN…" } }`, in any order. */
export function readParameters(query: string, description: Partial<AdapterDescription>): Record<string, unknown> {
  const { optionNames, optionTypes } = description;
  const options = new Map<string, unknown>();
  const groups = new Map<string, Record<string, unknown>>();
  const parameters = parametersOf(query);
  for (const [path, texts] of parameters) {
    const [name = "", member] = path.split(/\.(.*)/s);
    const type = typeOf(path, optionTypes);
    if (texts.length > 1 && type !== "list" && type !== "repeatable") {
      throw invalidUrl(`the option ${path} is given twice, with different values`);
    }
    if (optionNames && !optionNames.test(path)) continue;
    if (typeOf(name, optionTypes) === "object") throw invalidUrl(`the option ${name} is for programs only`);
    const value = readValue(member ?? name, type, texts.map(decode));
    if (member === undefined) options.set(name, value);
    else groups.set(name, { ...groups.get(name), [member]: value });
  }
  for (const [name, members] of groups) {
    const isOn = typeOf(name, optionTypes) === "group" && parameters.get(name)?.[0] === "true";
    if (parameters.has(name) && !isOn) {
      throw invalidUrl(`the options ${name} and ${name}.${Object.keys(members)[0]} contradict each other; remove one`);
    }
    options.set(name, members);
  }
  return Object.fromEntries(options);
}

/** The different values of each name, as written. A wrong parameter is named by its position, as it may be a secret. */
function parametersOf(query: string): Map<string, string[]> {
  const parameters = new Map<string, string[]>();
  for (const [at, pair] of query.split("&").entries()) {
    if (pair === "") continue;
    const [written = "", text] = pair.split(/=(.*)/s);
    const name = decode(written);
    // Base64 ends in one or two equals signs.
    const isSecret = /^=?$/.test(text ?? "") && looksSecret(name);
    if (text === undefined || !NAME.test(name) || isSecret || SWALLOWED_SECRET.test(text)) {
      throw invalidUrl(
        `parameter ${at + 1} of the URL is not one option=value. Separate options by &; in a value, write %26 for & and %3D for =`,
      );
    }
    parameters.set(name, [...new Set(parameters.get(name)).add(text)]);
  }
  return parameters;
}

function typeOf(path: string, declared: AdapterDescription["optionTypes"]): Type {
  if (path === "clock" || path === "random") return "object";
  if (declared === undefined) return UNDECLARED.find(([names]) => names.test(path))?.[1] ?? "any";
  if (Object.hasOwn(declared, path)) return declared[path] as Type;
  const [name = "", member] = path.split(".");
  if (member !== undefined && declared[name] !== "group") return "string";
  if (path.endsWith("Ms")) return "number";
  return member === undefined ? "string" : "any";
}

/** A value that does not fit its type stays a string, and the adapter says what it expects. */
function readValue(name: string, type: Type, written: readonly string[]): unknown {
  const texts = written.map((each) => (each.startsWith("@") ? readSecret(name, each.slice(1)) : each));
  const [text = ""] = texts;
  if (type === "list") return texts.flatMap(listOf);
  if (texts.length > 1) return texts;
  if (type === "number") return /^\d+(\.\d+)?$/.test(text) ? Number(text) : text;
  if (written[0] !== "true" && written[0] !== "false") return text;
  if (type === "group") return text === "true" ? {} : undefined;
  return type === "boolean" || type === "any" ? text === "true" : text;
}

function readSecret(name: string, file: string): string {
  try {
    return secretText(process.getBuiltinModule("node:fs").readFileSync(file));
  } catch (error) {
    throw invalidUrl(`cannot read the file for ${name}: ${fileError(error).message}`);
  }
}
