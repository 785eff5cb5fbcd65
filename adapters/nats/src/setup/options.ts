import { formatEndpoint } from "@rollcall/core";
import {
  ADAPTER_RULES,
  type AdapterOptions,
  hasUnencodedPassword,
  type OptionRule,
  type OptionRules,
  optionRule,
  parseEndpoint,
  readOptions,
  refuseWithClient,
  requireOption,
  strayCharactersOf,
} from "@rollcall/core/adapter";
import { isAuth, type NatsAuth } from "../bus/auth.js";
import type { NatsClient } from "../bus/bus.js";
import { isWebSocket } from "../bus/open-client.js";
import { isTls, type NatsTls, TLS_TEXTS } from "../bus/tls.js";
import { isSubjectPart, MAX_TTL_MS } from "../wire/messages.js";
import { checkVariables } from "./unused-variables.js";

/** Options of {@link natsDiscovery}. Durations are milliseconds. */
export interface NatsDiscoveryOptions extends AdapterOptions {
  /**
   * Name of the service, the same on all nodes of a system, such as `orders-cluster`. Letters, digits, `-` and `_`, in words
   * with dots between them.
   */
  readonly service: string;
  /**
   * First part of all subjects, of the same characters as `service`. Nodes with different prefixes do not find each
   * other. Default `rollcall`.
   */
  readonly prefix?: string;
  /**
   * Addresses of the servers, as `host:port` or `nats://host:port`, without credentials. The default port is 4222. Give
   * several in an array, or in one string with commas between them. The adapter tries them in random order, and then
   * the servers that the NATS cluster advertises. For WebSocket, all of them have to be `ws://` or `wss://` URLs.
   * Default `127.0.0.1:4222`.
   */
  readonly url?: string | readonly string[];
  /**
   * Credentials for the server: `{ user, pass }`, `{ token }`, `{ nkey }` with the seed, `{ creds }` with the content
   * of a credentials file, or `{ credsFile }` with its path. A secret may be a function, which has to return within 30
   * s. For each connection, the adapter calls the function or reads the file again. Default: no credentials.
   */
  readonly auth?: NatsAuth;
  /**
   * Makes TLS mandatory, and gives the certificates for it. With `{}`, the adapter trusts the CAs that Node.js trusts.
   * Default: TLS if the server offers it.
   */
  readonly tls?: NatsTls;
  /**
   * Your own connection of `@nats-io/transport-node` or `nats` 2.29, to use instead of new connections. At its end, the
   * adapter removes its subscriptions and leaves the connection open. Excludes `url`, `auth` and `tls`. Default: none.
   */
  readonly client?: NatsClient;
  /**
   * Time for which a node stays listed after its last heartbeat. Each node sends three heartbeats in this time to every
   * other node, so a shorter time costs more traffic. At least 300. Default 15,000.
   */
  readonly ttlMs?: number;
  /**
   * Time for which a lookup waits for the nodes to respond. A subscription waits at most this long for its first
   * listing. Choose more than the slowest node takes, and less than 3,000. Default 1,000.
   */
  readonly gatherMs?: number;
  /**
   * Lets a subscription deliver its first listing before `gatherMs` is over. It does so when some nodes have responded,
   * and no further node has responded for this time. Later responses are in the next listing. Default 100.
   */
  readonly settleMs?: number;
  /**
   * Timeout for a server to accept a connection, and then to respond. A server that hangs delays the attempt at the
   * next server by this time. Default 2,000.
   */
  readonly timeoutMs?: number;
  /**
   * Maximum number of instances in a listing. The adapter leaves out further instances, and reports that. Default
   * 4,096.
   */
  readonly maxInstances?: number;
}

/** What is used for options that are not given. */
export const NATS_DEFAULTS = Object.freeze({
  prefix: "rollcall",
  url: "127.0.0.1:4222",
  ttlMs: 15_000,
  gatherMs: 1000,
  settleMs: 100,
  timeoutMs: 2000,
  maxInstances: 4096,
});

type Timing = "ttlMs" | "gatherMs" | "settleMs" | "timeoutMs" | "maxInstances";

/** Options with the defaults filled in. */
export type CheckedOptions = Omit<NatsDiscoveryOptions, Timing | "url" | "prefix"> & {
  readonly [Name in Timing]: number;
} & { readonly prefix: string; readonly servers: readonly string[] };

const MAX_GATHER_MS = 2999;

const OWNER = "natsDiscovery";
const words: OptionRule = { what: "letters, digits, - and _, in words with dots between", holds: isSubjectPart };

const RULES: OptionRules<NatsDiscoveryOptions> = {
  service: { ...words, isRequired: true },
  prefix: words,
  url: {
    what: 'host:port, such as "10.0.0.5:4222", or several in an array or with commas between them; a user goes into auth, TLS into tls',
    holds: (value) => readServers(value).length > 0 && !readServers(value).includes(undefined),
    causeOf: (value) => causeOf(serversIn(value).find((server) => readServer(server) === undefined) ?? ""),
    isSecret: true,
  },
  auth: {
    what: "one of { user, pass }, { token }, { nkey }, { creds }, { credsFile }, without an empty value",
    holds: isAuth,
    isSecret: true,
  },
  tls: { what: `an object with strings for some of ${TLS_TEXTS.join(", ")}`, holds: isTls, isSecret: true },
  client: optionRule.anything,
  ttlMs: optionRule.between(300, MAX_TTL_MS),
  gatherMs: optionRule.between(1, MAX_GATHER_MS),
  settleMs: optionRule.between(1, MAX_GATHER_MS),
  timeoutMs: optionRule.between(1, MAX_TTL_MS),
  maxInstances: optionRule.between(1, 1_000_000),
  ...ADAPTER_RULES,
};

/** @throws DiscoveryError `INVALID_OPTION`, naming the option, and never with what may be a secret */
export function checkOptions(options: NatsDiscoveryOptions): CheckedOptions {
  const { url, ...checked } = readOptions(OWNER, options, RULES, NATS_DEFAULTS);
  refuseWithClient(OWNER, options, ["url", "auth", "tls"]);
  const isConnection = !checked.client || typeof checked.client.getServer === "function";
  requireOption(OWNER, "client", isConnection, "a connection to NATS. If it comes from connect(), await that call");
  const servers = readServers(url) as string[];
  const overWebSocket = servers.filter(isWebSocket);
  const isUniform = [0, servers.length].includes(overWebSocket.length);
  requireOption(OWNER, "url", isUniform, "either all ws:// and wss://, or none");
  const isLeftOut = overWebSocket.length === 0 || options.tls === undefined;
  requireOption(OWNER, "tls", isLeftOut, "left out with ws:// and wss://, which use the CAs of Node.js");
  const isDefault = options.url === undefined;
  if (checked.client === undefined) checkVariables({ auth: checked.auth, isDefault, servers, tls: checked.tls });
  return { ...checked, servers };
}

function readServers(servers: unknown): (string | undefined)[] {
  return serversIn(servers).map(readServer);
}

function serversIn(servers: unknown): string[] {
  return [servers].flat().map(String).flatMap(splitAtCommas);
}

/** Why {@link readServer} refuses an entry. */
function causeOf(server: string): string | undefined {
  if (server === "") return "It has an empty entry, so check its commas and its environment variable";
  if (strayCharactersOf(server) === "quotes") return "It is in quotes, which docker run --env-file does not remove";
  if (/^tls:\/\//i.test(server)) return "Instead of tls://, write nats:// and set the option tls";
  if (/^(?!(nats|wss?):)[a-z][\w+.-]*:\/\//.test(server)) return "Its scheme is not nats, ws or wss";
  if (server.includes("@")) return "It has a login";
  if (/[?#]/.test(server)) return "It has a ? or #, so use options instead of parameters";
  return /^(nats:\/\/)?[^/]*[^/:]\//.test(server) ? "It has a path, which only a WebSocket URL can have" : undefined;
}

/** The path of a WebSocket URL can contain commas, so there a comma separates only if another such URL follows. */
function splitAtCommas(list: string): string[] {
  const separator = /^\s*wss?:/i.test(list) ? /,(?=\s*wss?:\/\/)/i : ",";
  return list.split(separator).map((server) => server.trim());
}

/** `host:port`, if it can be read as a server. Credentials in it would be ignored by the client, so they are refused. */
function readServer(server: string): string | undefined {
  if (hasUnencodedPassword(server)) return undefined;
  try {
    if (/^wss?:/i.test(server)) return readWebSocket(new URL(server));
    return formatEndpoint(parseEndpoint(server.replace(/^nats:\/\//, ""), 4222));
  } catch {
    return undefined;
  }
}

/** With the port, so that the server is recognised among those that the cluster announces. */
function readWebSocket({ protocol, hostname, port, pathname, search, hash, username, password }: URL) {
  if (hostname === "" || search || hash || username || password) return undefined;
  return `${protocol}//${hostname}:${port || (protocol === "ws:" ? 80 : 443)}${pathname === "/" ? "" : pathname}`;
}
