import { SERVER } from "./url-secrets.js";

// Messages can quote the input of strangers, so each pattern takes linear time: a repetition is bounded, or consumes
// what it has scanned, or ends where the next attempt can begin.

const NAME = "(?:password|passwd|passphrase|pwd|[\\W_]pass|secret|token|key|signature|credentials?|[?&](?:sig|auth))";
/** An unquoted value can contain a separator, unless the next parameter follows. */
const VALUE = String.raw`(?![&;,][\w.-]{1,40}=|\\")[^\s"'{][^\s"]*?(?=[&;,][\w.-]{1,40}=|['&;,]?(?:[\s"]|$))`;
const QUOTED = `(?:${NAME}|authorization)${String.raw`\\?["']? ?[:=] ?\\?`}`;

/** Patterns of credentials. The first group of a match is kept, and the rest is hidden. */
const CREDENTIALS = [
  /()-----BEGIN[\s\S]*/g,
  // In a URL: a valid login, a password with spaces or quotes, and one in a message that was cut short.
  /(:\/\/)[^\s"/?#;]*(?=@)/g,
  /(:\/\/)[^\s:/@[]*:(?!\d+\b)[^\s"@/]*[ "][^\n@/]{0,100}(?=@)/g,
  /(:\/\/)[^\s:/@[]*:(?!\d*…)[^\s@/]*…$/g,
  // Oracle writes `user/password@host`.
  /(jdbc:oracle:\w+:)[^\s@]+/gi,
  new RegExp(String.raw`(${QUOTED}")(?:\\.|[^"\n]){1,8000}`, "gi"),
  new RegExp(String.raw`(${QUOTED}')(?:\\.|''|[^'\n]){1,8000}`, "gi"),
  // ODBC has braces, and ADO.NET allows spaces up to the semicolon.
  new RegExp(String.raw`(${NAME}=\{)(?:\}\}|[^}\n]){1,8000}`, "gi"),
  /(; ?(?:password|pwd) ?= ?)[^\s"'{;][^\n;]{0,100}(?=;)/gi,
  new RegExp(`(${NAME}=|password = |--password |-(?:token|api-key): )${VALUE}`, "gi"),
  /((?:bearer|basic|authorization: (?:token|apikey)) {1,8}(?!<|authentication)(?=\S{8}))[^\s"'&;,]+/gi,
  /()eyJ[\w.-]{9,}/g,
];

/** A quick test before the slower patterns: a string without a match has no credentials. */
const SIGN = /[\s="']|:\/\/|eyJ|-----|^[^:]*:[^@]*@/;
/** What follows the `@` in the name of a node. */
const NODE = /^[\w.:[\]%-]+#[\da-f]{8}/;
const MAX_HOST = 260;

/** Removes credentials from a message: those of URLs, connection strings and headers, JWTs and PEM. */
export function withoutSecrets(text: string): string {
  if (!SIGN.test(text)) return text;
  // First, because the value of a parameter can contain an `@`.
  const shown = CREDENTIALS.reduce((rest, credentials) => rest.replace(credentials, "$1…"), text);
  return shown.includes("@") ? shown.replace(/[^\s"]+/g, withoutLogins) : shown;
}

/** A word can be a list of URLs. */
function withoutLogins(word: string): string {
  const [first = "", ...afterSchemes] = word.split("://");
  return [withoutBareLogin(first), ...afterSchemes.map(withoutUser)].join("://");
}

/** The user can be a token, and a password can contain `/` and `@` by mistake. */
function withoutUser(afterScheme: string): string {
  const end = afterScheme.lastIndexOf("@");
  const [authority = ""] = afterScheme.slice(0, MAX_HOST).split(/[/?#]/, 1);
  const isServer =
    authority === "" || (authority.length < MAX_HOST && !authority.includes("@") && SERVER.test(authority));
  if (end < 0 || isServer) return afterScheme;
  return `…${afterScheme.slice(end)}`;
}

/** `user:password@host` */
function withoutBareLogin(word: string): string {
  const [colon, end] = [word.indexOf(":"), word.lastIndexOf("@")];
  if (colon < 0 || colon > end || NODE.test(word.slice(word.indexOf("@") + 1))) return word;
  const [opening] = /^['(<[]*/.exec(word) ?? [];
  return `${opening}…${word.slice(end)}`;
}
