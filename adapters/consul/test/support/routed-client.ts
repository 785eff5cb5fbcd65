import type { ConsulClient } from "../../src/index.js";
import { refusal } from "./scripted-client.js";

// biome-ignore lint/suspicious/noExplicitAny: requests have many forms
export type Request = any;
/** Gives the body of the response, or throws the client's error. */
export type Route = (request: Request) => unknown;

/**
 * A client without sockets, for virtual time. Each request goes to the route for its path, or for the name of the
 * client's method.
 */
export class RoutedClient implements ConsulClient {
  readonly routes: Record<string, Route>;
  readonly requests: { readonly route: string; readonly request: Request }[] = [];
  /** Headers of all responses. */
  headers: Record<string, string> = {};

  constructor(routes: Record<string, Route>) {
    this.routes = routes;
  }

  readonly health = { service: (request: object) => this.#method("health", request) };
  readonly agent = {
    service: {
      list: (request: object) => this.#method("list", request),
      register: (request: object) => this.#method("register", request),
      deregister: (request: object) => this.#method("deregister", request),
    },
    check: { pass: (request: object) => this.#method("pass", request) },
  };
  readonly _get = (request: Request) => this.#respond(request.path, request);
  readonly _put = this._get;

  /** The requests of one route. */
  of(route: string): Request[] {
    return this.requests.filter((each) => each.route === route).map(({ request }) => request);
  }

  async #method(name: string, request: object): Promise<unknown> {
    const response = await this.#respond(name, request);
    return [response, response.body];
  }

  async #respond(route: string, request: object) {
    this.requests.push({ route, request });
    const respond = this.routes[route] ?? refusing(404, "Invalid URL path");
    return { body: await respond(request), headers: this.headers };
  }
}

export function refusing(status: number, body: unknown): Route {
  return () => Promise.reject(refusal(status, body as string));
}
