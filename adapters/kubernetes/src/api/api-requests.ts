import { type Clock, DiscoveryError, isDiscoveryError } from "@rollcall/core";
import { limitedBody } from "@rollcall/core/adapter";
import type { Connection, LoadConnection } from "../credentials/connection.js";
import { parseJson } from "../resources/kubernetes-objects.js";
import { type ApiResource, pathOf } from "../resources/resource.js";
import { Agents, type Answer, exchange } from "./exchange.js";
import { type Asked, refusal, type Status, withoutEtcd } from "./failures.js";
import { RetryAfter } from "./retry-after.js";

/** Size limit of an answer, in bytes. One object has at most two million. */
const MOST_BYTES = 2 ** 27;
/**
 * After a failed request, the adapter asks `/readyz` whether the server has lost etcd, so that the error can name that
 * cause. It waits for this share of `timeoutMs`. The server's own check of etcd can take 2 s.
 */
const READINESS_SHARE = 0.3;

export interface ApiRequestsOptions {
  readonly name: string;
  readonly load: LoadConnection;
  readonly resource: ApiResource;
  /** Default: the namespace of the connection, or `default`. */
  readonly namespace?: string | undefined;
  readonly timeoutMs: number;
  readonly clock: Clock;
  /** Shared by all clients of a discovery. Default: a delay applies only to the request that received it. */
  readonly retryAfter?: RetryAfter;
  /** How long `Retry-After` may delay a request, in milliseconds. */
  readonly maxDelayMs: number;
}

export interface ApiRequest {
  /** Default: GET. */
  readonly method?: "GET" | "POST" | "PUT";
  /** Name of an object. Default: the whole collection. */
  readonly object?: string;
  readonly query?: Readonly<Record<string, string | undefined>>;
  /** Is sent as JSON. */
  readonly body?: object;
}

/** Sends requests for one resource. It owns its connections; the caller disposes it. */
export class ApiRequests implements Disposable {
  readonly #options: ApiRequestsOptions;
  readonly #agents = new Agents();

  constructor(options: ApiRequestsOptions) {
    this.#options = options;
  }

  async asking(verb: string): Promise<Asked> {
    const { name, load, resource, namespace } = this.#options;
    const connection = await load();
    return { name, connection, resource, namespace: namespace ?? connection.namespace ?? "default", verb };
  }

  /** Sends a request, again with new credentials if the server rejects these, and after each requested delay. */
  async send(asked: Asked, request: ApiRequest, signal: AbortSignal, bodyLimitMs?: number): Promise<Answer> {
    const { clock, timeoutMs, resource, retryAfter = new RetryAfter(clock), maxDelayMs } = this.#options;
    const { method = "GET", object, query, body } = request;
    const path = pathOf(resource, asked.namespace);
    const exchanged = (connection: Connection) =>
      exchange(
        { ...asked, connection },
        {
          method,
          body,
          query: query ?? {},
          signal,
          clock,
          agents: this.#agents,
          path: object === undefined ? path : `${path}/${encodeURIComponent(object)}`,
          // A proxy that buffers responses sends the head with the body.
          headLimitMs: Math.max(timeoutMs, bodyLimitMs ?? 0),
          bodyLimitMs: bodyLimitMs ?? timeoutMs,
        },
      );
    // Ask whether etcd is the cause only for a list. A lease has no time for that, and a list follows a failed watch.
    const blameEtcd = async () => {
      if (asked.verb === "list" && (await this.#lacksEtcd(asked, signal))) throw withoutEtcd(asked);
    };
    const attempt = async () => {
      let answer = await exchanged(asked.connection).catch(async (error) => {
        if (isDiscoveryError(error) && error.code === "TIMED_OUT") await blameEtcd();
        throw error;
      });
      if (answer.status === 401 && asked.connection.renew !== undefined) {
        await textOf(answer.body, asked);
        answer = await exchanged(await asked.connection.renew());
      }
      return { ...answer, drain: () => textOf(answer.body, asked) };
    };
    const answer = await retryAfter.ask(attempt, maxDelayMs, signal);
    if (answer !== undefined) return answer;
    const message = `retry in ${Math.ceil(retryAfter.inMs / 1000)} s (Retry-After)`;
    throw refusal(asked, { code: 429, message });
  }

  /** Whether the server says that it does not reach etcd; see "Kubernetes API health endpoints". Never rejects. */
  async #lacksEtcd(asked: Asked, signal: AbortSignal): Promise<boolean> {
    const { clock, timeoutMs } = this.#options;
    const limitMs = timeoutMs * READINESS_SHARE;
    // The server would check etcd twice, one check after the other. The path of a single check needs a permission.
    const query = { exclude: "etcd-readiness" };
    const request = { method: "GET", path: "/readyz", query, headLimitMs: limitMs, bodyLimitMs: limitMs };
    try {
      const { body } = await exchange(asked, { ...request, agents: this.#agents, clock, signal });
      return (await textOf(body, asked)).includes("[-]etcd");
    } catch {
      // The caller reports its own error.
      return false;
    }
  }

  [Symbol.dispose](): void {
    this.#agents[Symbol.dispose]();
  }
}

/** Reads the whole body. */
export async function textOf(body: AsyncIterable<Uint8Array>, asked: Asked): Promise<string> {
  const tooLarge = () => invalidAnswer(asked, `more than ${MOST_BYTES} bytes`);
  const parts: Uint8Array[] = [];
  for await (const part of limitedBody(body, MOST_BYTES, tooLarge)) parts.push(part);
  return Buffer.concat(parts).toString();
}

/** The error for a status that is not a success. @param text the whole body */
export function refusalOf(asked: Asked, status: number, text: string): Error {
  const { message } = (parseJson(text) ?? {}) as Status;
  // Without a Status, the text may be a proxy's page.
  return refusal(asked, { code: status, message: typeof message === "string" ? message : text });
}

export function invalidAnswer({ name, connection, resource, verb }: Asked, text: string): DiscoveryError {
  const what = `${name}: ${connection.url} gave an invalid response to ${verb} ${resource.plural}`;
  const message = `${what}: ${JSON.stringify(text.slice(0, 200))}. Check that it is a Kubernetes API server.`;
  return new DiscoveryError("INVALID_RESPONSE", message, { adapter: name });
}
