import { readFileSync } from "node:fs";
import { fileError, secretText } from "@rollcall/core/internal";
import { type OptionSpecs, type OptionValues, UsageError } from "../command-line/command.js";
import type { Token } from "./connection/management-client.js";
import { DEFAULT_PORT, parseManagementUrl } from "./connection/management-url.js";
import { readProxyLogin } from "./connection/proxy-login.js";

const TOKEN_VARIABLE = "ROLLCALL_TOKEN";
export const READ_TOKEN_VARIABLE = "ROLLCALL_READ_TOKEN";

/** The options of all commands for a live node. */
export const LIVE_OPTIONS = {
  url: {
    type: "string",
    short: "u",
    value: "URL",
    help: `The management of a node. Default localhost:${DEFAULT_PORT}.`,
  },
  discovery: {
    type: "string",
    short: "d",
    value: "WHERE",
    help: "Find a node instead, as rollcall discover does.",
  },
  port: {
    type: "string",
    short: "p",
    value: "PORT",
    help: `Its port and path: 8080/cluster. Default ${DEFAULT_PORT}.`,
  },
  "token-file": {
    type: "string",
    value: "FILE",
    help: `Default: ${TOKEN_VARIABLE}, or ${READ_TOKEN_VARIABLE}.`,
  },
  json: { type: "boolean", help: "Print JSON." },
} satisfies OptionSpecs;

/** Which node to ask, and how. */
export interface LiveOptions {
  /** A URL, or a discovery that lists the node. */
  readonly node: URL | { readonly where: string; readonly at: string };
  readonly token: Token | undefined;
  readonly proxyLogin: string | undefined;
  readonly json: boolean;
}

/** @throws UsageError that names the option */
export function readLiveOptions(values: OptionValues, env: Readonly<Record<string, string | undefined>>): LiveOptions {
  const { url, discovery, port = String(DEFAULT_PORT), json } = values;
  if (url !== undefined && discovery !== undefined) throw new UsageError("use either --url or --discovery");
  if (values.port !== undefined && discovery === undefined)
    throw new UsageError("--port belongs to --discovery; with --url, write the port there");
  if (!/^\d{1,5}(\/[^?#]*)?$/.test(String(port)))
    throw new UsageError(`--port has to be a port with or without a path, such as 8080/cluster, not "${port}"`);
  const node =
    discovery === undefined
      ? parseManagementUrl(url === undefined ? `127.0.0.1:${DEFAULT_PORT}` : String(url))
      : { where: String(discovery), at: String(port) };
  return {
    node,
    token: readToken(values["token-file"], env),
    proxyLogin: readProxyLogin(env),
    json: json === true,
  };
}

/** @throws UsageError */
export function readNumber(values: OptionValues, name: string, byDefault: number, least: number): number {
  const { [name]: text = byDefault } = values;
  const number = Number(text);
  if (!(number >= least && number <= 86_400))
    throw new UsageError(`--${name} has to be a number from ${least} to 86400, not "${text}"`);
  return number;
}

/** Takes the first that is given: the file, the variable with the full token, the variable with the read token. */
function readToken(file: OptionValues[string], env: Readonly<Record<string, string | undefined>>): Token | undefined {
  const variable = env[TOKEN_VARIABLE] ? TOKEN_VARIABLE : READ_TOKEN_VARIABLE;
  const value = env[variable] ?? "";
  if (file === undefined && value === "") return undefined;
  const from = file === undefined ? variable : `--token-file ${file}`;
  let text: string;
  try {
    text = secretText(file === undefined ? value : readFileSync(String(file)));
  } catch (error) {
    throw new UsageError(`--token-file: ${fileError(error).message}`);
  }
  if (!/^[\x21-\x7e]+$/.test(text)) throw new UsageError(`${from} has no token: one line without spaces`);
  return { text, from };
}
