import type { Backend } from "../backend/backend.js";
import type { ServiceDiscovery } from "../contract/service-discovery.js";
import type { DefinedStore } from "../store/define-store.js";

/** The parts of a URL such as `etcd://user:password@10.0.0.7:2379/orders?prefix=shop`. */
export interface AdapterUrl {
  /** In lower case. */
  readonly scheme: string;
  readonly user?: { readonly name: string; readonly password?: string };
  /** As written. Empty if the adapter's default server is meant. */
  readonly servers: readonly string[];
  /** Decoded. Usually the name of the service. */
  readonly path: string;
  /**
   * The parameters, not yet validated. `a.b=c` is nested, and `@FILE` is replaced by the content of the file. Values have the
   * types that `optionTypes` of the description declares.
   */
  readonly options: Readonly<Record<string, unknown>>;
  /** The query as written, if there is one. */
  readonly query?: string;
}

export interface UrlContext {
  /** False if a command only inspects the server. The adapter then must not create tables. */
  readonly canCreate: boolean;
  /** True for the store of an export, which only reads. The store may then read from a replica. Default false. */
  readonly acceptsReplica?: boolean;
}

/**
 * How the value of a parameter is read.
 *
 * - `number`, `boolean`
 * - `list`: strings, separated by commas. The parameter can be repeated.
 * - `repeatable`: a string, or a list of strings if the parameter is repeated.
 * - `group`: options such as `tls.ca`, where `true` and `false` are booleans. `tls=true` gives an empty group, and
 *   `tls=false` gives undefined.
 * - `object`: only a program can give the option, so a URL that has it is refused.
 */
export type UrlOptionType = "number" | "boolean" | "list" | "repeatable" | "group" | "object";

/**
 * Says how a URL becomes the options of an adapter, for {@link discoveryFromUrl} and the command line.
 *
 * `withParts({ service: url.path }, url.options)` of `@rollcall/core/adapter` combines the parts, and refuses
 * contradictions. `urlConformance` of `@rollcall/conformance` tests the description.
 *
 * The `package.json` of a plugin names the schemes, too: `{ "rollcall": { "schemes": ["eureka"] } }`. The command line
 * looks for this field in the nearest `package.json` and in its direct dependencies. It imports only the package with
 * the scheme of the URL; `discover --help` imports all packages with the field. A package of the project wins over an
 * adapter that comes with the command.
 */
export interface AdapterDescription {
  /** In lower case, without the colon. */
  readonly schemes: readonly string[];
  /** URLs for the help and for error messages. */
  readonly examples: readonly string[];
  /** What an empty listing means. `rollcall discover` prints it. */
  readonly whenEmpty?: string;
  /**
   * What follows the scheme. Default: `servers`.
   *
   * - `servers`: optional `//` and servers, then a path.
   * - `name`: a path alone, with or without `//`.
   * - `file`: the path of a file, with or without `//`.
   * - `words`: a string in which an `@` and a quoted `?` have no meaning.
   * - `http`: the whole URL with its query becomes `path`. Options follow a `#`.
   */
  readonly syntax?: "servers" | "name" | "file" | "words" | "http";
  /** Whether the URL may have a user. Default false. */
  readonly acceptsUser?: boolean;
  /** The names of the parameters that become options. Other parameters are only in `query`. Default: all. */
  readonly optionNames?: RegExp;
  /**
   * The type of each option that is not a string. Names that end in `Ms` are numbers without a declaration. Without this
   * member, the types are guessed from common names, and `true` and `false` are always booleans.
   */
  readonly optionTypes?: Readonly<Record<string, UrlOptionType>>;
  /** Creates the discovery, without a request. It has to throw for an unknown option. */
  discovery(url: AdapterUrl, context: UrlContext): ServiceDiscovery;
  backend?(url: AdapterUrl): Backend;
  /** Creates the store for `rollcall store`. */
  store?(url: AdapterUrl, context: UrlContext & { readonly timeoutMs: number }): DefinedStore;
  /** Where the discovery looks, such as `{ server, service }`. `rollcall discover` prints it: leave out secrets. */
  source?(url: AdapterUrl): Readonly<Record<string, unknown>>;
  /** Rejects if the first request would create what the URL names. Commands that only inspect call it first. */
  requireExisting?(url: AdapterUrl): Promise<void>;
}

export function isAdapterDescription(value: unknown): value is AdapterDescription {
  const { schemes, examples, discovery } = Object(value) as Partial<AdapterDescription>;
  return Array.isArray(schemes) && Array.isArray(examples) && typeof discovery === "function";
}
