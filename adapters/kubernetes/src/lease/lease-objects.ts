import {
  type ApiRequest,
  ApiRequests,
  type ApiRequestsOptions,
  invalidAnswer,
  refusalOf,
  textOf,
} from "../api/api-requests.js";
import { parseJson } from "../resources/kubernetes-objects.js";
import type { ApiResource } from "../resources/resource.js";
import type { LeaseObject } from "./lease-record.js";

/** An object, if it exists, and the time of day at the server, in seconds since 1970. */
export interface Found {
  readonly object?: LeaseObject;
  readonly seconds: number;
}

export const LEASES: ApiResource = Object.freeze({
  apiGroup: "coordination.k8s.io",
  plural: "leases",
  verbs: ["get", "create", "update"],
});

const KIND = { apiVersion: "coordination.k8s.io/v1", kind: "Lease" };
const NOT_FOUND = 404;
const CONFLICT = 409;

/** Reads and writes the lease objects of one namespace. It owns its connections; the caller disposes it. */
export class LeaseObjects implements Disposable {
  readonly #requests: ApiRequests;

  constructor(options: Omit<ApiRequestsOptions, "resource">) {
    this.#requests = new ApiRequests({ ...options, resource: LEASES });
  }

  find(name: string, signal: AbortSignal): Promise<Found> {
    return this.#send("get", { object: name }, [NOT_FOUND], signal);
  }

  /** Like `find`, but only the API server can say that the object is missing. A proxy without a route sends 404, too. */
  async read(name: string, signal: AbortSignal): Promise<LeaseObject | undefined> {
    const namesObject = (text: string) => Object(parseJson(text)).details?.name === name;
    return (await this.#send("get", { object: name }, [NOT_FOUND], signal, namesObject)).object;
  }

  /**
   * Creates an object, or replaces exactly the version in `metadata`. Resolves with the written object, or with
   * undefined if it was changed, created or deleted meanwhile.
   */
  async write(object: LeaseObject, signal: AbortSignal): Promise<LeaseObject | undefined> {
    const { name = "", resourceVersion } = object.metadata;
    const body = { ...KIND, ...object };
    const { object: written } =
      resourceVersion === undefined
        ? await this.#send("create", { method: "POST", body }, [CONFLICT], signal)
        : await this.#send("update", { method: "PUT", object: name, body }, [CONFLICT, NOT_FOUND], signal);
    return written;
  }

  /** Checks each right. Writes nothing. */
  async check(name: string, signal: AbortSignal): Promise<void> {
    const trial = { query: { dryRun: "All" }, body: { ...KIND, metadata: { name } } };
    await this.find(name, signal);
    await this.#send("create", { ...trial, method: "POST" }, [CONFLICT], signal);
    await this.#send("update", { ...trial, method: "PUT", object: name }, [CONFLICT, NOT_FOUND], signal);
  }

  [Symbol.dispose](): void {
    this.#requests[Symbol.dispose]();
  }

  /**
   * @param missing statuses that mean that there is no such object or version
   * @param isCredible checks the body of such a status
   */
  async #send(
    verb: string,
    request: ApiRequest,
    missing: readonly number[],
    signal: AbortSignal,
    isCredible: (text: string) => boolean = () => true,
  ): Promise<Found> {
    const asked = await this.#requests.asking(verb);
    const { status, seconds, body } = await this.#requests.send(asked, request, signal);
    const text = await textOf(body, asked);
    if (missing.includes(status)) {
      if (!isCredible(text)) throw invalidAnswer(asked, text);
      return { seconds };
    }
    if (status !== 200 && status !== 201) throw refusalOf(asked, status, text);
    const object = parseJson(text) as LeaseObject | undefined;
    if (!object?.metadata) throw invalidAnswer(asked, text);
    return { object, seconds };
  }
}
