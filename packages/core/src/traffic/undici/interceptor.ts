import { failure, requireOption } from "../../contract/discovery-error.js";
import { type OptionRules, optionRule, readOptions } from "../../options/options.js";
import type { Balancer } from "../balancer.js";
import { watchConnectErrors } from "./connect-errors.js";
import type { Dispatch, RequestOptions, ResponseHandler } from "./dispatch.js";
import { headerOf, withHost } from "./headers.js";
import { ServiceNames } from "./service-names.js";
import { type ServiceOrigin, ServiceRequest } from "./service-request.js";

/** What the function `key` sees of a request. */
interface KeyedRequest {
  readonly url: URL;
  readonly headers: Pick<Headers, "get">;
}

export interface UndiciInterceptorOptions {
  /**
   * An `Agent` of undici for the requests to instances, with a short `connect.timeout`, because a machine that is gone
   * refuses nothing. Other hosts keep their timeout and their proxy, and that proxy sees no request to a service.
   */
  readonly agent: { dispatch(options: never, handler: never): boolean };
  /** Returns the `key` of a request, as for `call` of a balancer. Without one, the instances take turns. Default: none. */
  readonly key?: ((request: KeyedRequest) => string | number | null | undefined) | undefined;
}

/** For `compose` of a dispatcher of undici 8. */
export type UndiciInterceptor = <Options extends RequestOptions, Handler extends ResponseHandler>(
  dispatch: Dispatch<Options, Handler>,
) => Dispatch<Options, Handler>;

const OWNER = "undiciInterceptor";
const AGENT =
  "an Agent of undici for the requests to instances. Write { agent: new Agent({ connect: { timeout: 1_000 } }) }";
const RULES: OptionRules<UndiciInterceptorOptions> = {
  agent: { what: AGENT, holds: (value) => typeof Object(value).dispatch === "function" },
  key: optionRule.callable,
};

/**
 * Lets `fetch`, and each client that is built on it or on undici, call `http://orders/…`. Other hosts are left alone.
 *
 * If no connection could be made, the body is unread, and the caller still waits, the request goes to another instance.
 * A request that was sent is never repeated. A status of 500 or more, a broken response and a timeout count against the
 * instance, and reach the caller as they are. A status of 4xx ejects no instance, but one that alone responds so gets
 * fewer calls. The name for TLS is that of the URL, and so is `Host` unless you set it.
 *
 * @param services a balancer for each host, as it stands in the URLs: `orders`, or `orders:3000`. They are not disposed
 * @throws DiscoveryError `INVALID_OPTION`, or `MISCONFIGURED` on Bun and Deno
 */
export function undiciInterceptor(
  services: Readonly<Record<string, Balancer>>,
  settings: UndiciInterceptorOptions,
): UndiciInterceptor {
  const { agent, key: keyOf } = readOptions(OWNER, settings ?? {}, RULES, {});
  // Their `fetch` would ask DNS for the name, and perhaps find the service of another environment.
  if ("bun" in process.versions || "deno" in process.versions) {
    throw failure(OWNER, "MISCONFIGURED", "fetch of Bun and Deno uses no dispatcher. Use the balancer's method call.");
  }
  const names = new ServiceNames(OWNER, services);
  requireOption(OWNER, "agent", agent !== undefined, AGENT);
  watchConnectErrors();
  const toInstance = agent.dispatch.bind(agent) as Dispatch;
  return (dispatch) => (options, handler) => {
    const service = names.find(String(options.origin));
    if (service === undefined) return dispatch(options, handler);
    if ("onConnect" in handler && !handler.onRequestStart) {
      throw failure(OWNER, "MISCONFIGURED", "this version of undici is too old. Install undici 8.");
    }
    // Copied now, because the caller may change them for its next request while this one waits.
    const headers = withHost(options.headers, service.host);
    const request = new ServiceRequest(options, handler, service, headers);
    const gaveUp = (error: unknown) => request.gaveUp(error);
    try {
      const key = keyOf?.(new RequestView(service, options, headers)) ?? undefined;
      const given = key === undefined ? undefined : { key };
      service.balancer
        .call(({ address }, attempt) => request.attempt(toInstance, address, attempt), given)
        .catch(gaveUp);
    } catch (error) {
      gaveUp(error);
    }
    return true;
  };
}

/** Builds only what the function `key` reads. */
class RequestView implements KeyedRequest {
  readonly #origin: ServiceOrigin;
  readonly #options: RequestOptions;
  readonly #headers: object;

  constructor(origin: ServiceOrigin, options: RequestOptions, headers: object) {
    this.#origin = origin;
    this.#options = options;
    this.#headers = headers;
  }

  get url(): URL {
    const { path, query } = this.#options;
    const url = new URL(`${this.#origin.protocol}//${this.#origin.host}${path}`);
    if (query) url.search = process.getBuiltinModule("node:querystring").stringify(Object(query));
    return url;
  }

  get headers(): KeyedRequest["headers"] {
    return { get: (name) => headerOf(this.#headers, name.toLowerCase()) };
  }
}
