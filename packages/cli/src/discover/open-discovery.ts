import { canAnnounce, defineDiscovery, isDiscoveryError, nearestNames } from "@rollcall/core";
import { UsageError } from "../command-line/command.js";
import { loadExport } from "../command-line/user-module.js";
import { type Locator, parseLocator } from "./locator.js";
import { type Located, MECHANISMS, type Mechanism, type OpenedDiscovery } from "./mechanisms.js";

/** What `rollcall discover` was asked to show. */
export interface Opened extends Located {
  readonly whenEmpty: string;
}

/** `./discovery.js`, `/etc/discovery.mjs`, `C:\discovery.js`. */
const MODULE = /^(\.{0,2}[\\/]|[a-z]:[\\/])|^[^:?]+\.[cm]?[jt]s$/i;
/** Timeout for the lookup of a module. */
const LOOKUP_MS = 30_000;
const NOT_FOUND = /^Cannot find package '([^']+)'/;

/**
 * Opens the discovery for the argument of the command. No message contains that argument, because it can contain a
 * password.
 *
 * @throws UsageError if the argument is wrong, and Error if the adapter or the module cannot be used
 */
export async function openDiscovery(where: string, mechanisms = MECHANISMS): Promise<Opened> {
  if (MODULE.test(where)) {
    return { discovery: limited(await fromModule(where)), whenEmpty: "The module gave an empty list." };
  }
  const locator = parseLocator(where);
  const mechanism = locator && Object.hasOwn(mechanisms, locator.scheme) ? mechanisms[locator.scheme] : undefined;
  if (locator === undefined || mechanism === undefined) throw new UsageError(unknownMechanism(locator, mechanisms));
  const { scheme, path, user, options } = locator;
  if (path === "" && Object.keys(options).length === 0) {
    throw new UsageError(`${scheme}: the name of the service is missing; write for example ${mechanism.example}`);
  }
  if (user !== undefined && mechanism.credentials === undefined) {
    throw new UsageError(`${scheme}: there can be no user; write the adapter's options as ?option=value`);
  }
  try {
    const located = await mechanism.open(locator, { ...(user && mechanism.credentials?.(user)), ...options });
    return { ...located, whenEmpty: mechanism.whenEmpty };
  } catch (error) {
    if (isDiscoveryError(error)) throw new UsageError(error.message);
    const [, missing] = NOT_FOUND.exec((error as Error).message) ?? [];
    throw missing === undefined ? error : new Error(`${missing} is not installed: npm install ${missing}`);
  }
}

function unknownMechanism(locator: Locator | undefined, mechanisms: Readonly<Record<string, Mechanism>>): string {
  const names = Object.keys(mechanisms);
  if (locator === undefined) return `<where> begins with a mechanism (${names.join(", ")}) or is the path of a module`;
  const { scheme, path } = locator;
  const [nearest] = nearestNames(scheme, names);
  if (nearest !== undefined) return `unknown mechanism ${scheme}; did you mean ${nearest}?`;
  const advice = /^\d+(,|$)/.test(path) ? "; for a list of nodes, write static: before it" : "";
  return `unknown mechanism ${scheme}; there are ${names.join(", ")}${advice}`;
}

/** Adds the checks and the timeout that the lookup of a hand-written discovery may lack. Adapters have their own. */
function limited(given: OpenedDiscovery): OpenedDiscovery {
  const { name } = given;
  return {
    name,
    lookup: defineDiscovery({ name, timeoutMs: LOOKUP_MS, lookup: async (request) => given.lookup(request) }).lookup,
    subscribe: (request) => given.subscribe(request),
    ...(canAnnounce(given) && { announce: given.announce.bind(given) }),
    [Symbol.asyncDispose]: async () => given[Symbol.asyncDispose]?.(),
  };
}

/** Loads a discovery of the user: the default export or `discovery`, or what such a function returns. */
async function fromModule(path: string): Promise<OpenedDiscovery> {
  const found = await loadExport(path, "discovery");
  const { name, lookup, subscribe } = Object(found) as Partial<OpenedDiscovery>;
  if (typeof name === "string" && typeof lookup === "function" && typeof subscribe === "function") {
    return found as OpenedDiscovery;
  }
  const what = "a ServiceDiscovery (with name, lookup and subscribe), or a function that returns one";
  throw new Error(`${path}: its default export or its export "discovery" has to be ${what}`);
}
