import { type KubernetesObject, parseJson } from "../resources/kubernetes-objects.js";
import { ApiRequests, type ApiRequestsOptions, invalidAnswer, refusalOf, textOf } from "./api-requests.js";
import { type Asked, refusal, type Status } from "./failures.js";
import { LineReader } from "./json-lines.js";

/** Objects per page. Pages bound the server's memory and ours. */
const PAGE_SIZE = 500;
/** Size limit of an event, in bytes. One object has at most two million. */
const MOST_EVENT_BYTES = 2 ** 24;

export interface ApiClientOptions extends ApiRequestsOptions {
  readonly pageSize?: number | undefined;
}

/** A collection at one resource version. */
export interface Snapshot {
  readonly objects: readonly KubernetesObject[];
  /** A watch that starts here misses no change. */
  readonly resourceVersion: string;
}

export interface WatchEvent {
  readonly type?: string;
  readonly object?: KubernetesObject & Status;
}

interface List {
  readonly metadata?: { readonly resourceVersion?: string; readonly continue?: string | null };
  readonly items?: readonly KubernetesObject[] | null;
}

/** Lists and watches one collection. It owns its connections; the caller disposes it. */
export class ApiClient implements Disposable {
  readonly #options: ApiClientOptions;
  readonly #requests: ApiRequests;

  constructor(options: ApiClientOptions) {
    this.#options = options;
    this.#requests = new ApiRequests(options);
  }

  /**
   * Lists the collection, page by page.
   *
   * @throws Expired if the resource version expired before the last page
   */
  async list(signal: AbortSignal): Promise<Snapshot> {
    const objects: KubernetesObject[] = [];
    const limit = String(this.#options.pageSize ?? PAGE_SIZE);
    let token: string | undefined;
    for (;;) {
      const asked = await this.#requests.asking("list");
      const text = await this.#read(asked, { limit, continue: token }, signal);
      const { metadata, items } = (parseJson(text) ?? {}) as List;
      if (!metadata?.resourceVersion || !Array.isArray(items ?? []) || items?.some((item) => !isObject(item)))
        throw invalidAnswer(asked, text);
      for (const item of items ?? []) objects.push(item);
      token = metadata.continue || undefined;
      if (token === undefined) return { objects, resourceVersion: metadata.resourceVersion };
    }
  }

  /** Resolves if the server reaches etcd. A list without a version is consistent, and with a name it reads one key. */
  async probe(signal: AbortSignal): Promise<void> {
    await this.#read(
      await this.#requests.asking("list"),
      { limit: "1", fieldSelector: "metadata.name=rollcall-probe" },
      signal,
    );
  }

  /**
   * Yields the events after a resource version, grouped as they arrive. Returns when the server ends the watch.
   *
   * @param watchMs requested duration of the watch
   * @throws Expired if the server no longer has the events since that version; DiscoveryError `TIMED_OUT` after
   * `inactivityMs` without data
   */
  async *watch(
    { resourceVersion, watchMs, inactivityMs }: { resourceVersion: string; watchMs: number; inactivityMs: number },
    signal: AbortSignal,
  ): AsyncGenerator<WatchEvent[]> {
    const asked = await this.#requests.asking("watch");
    const timeoutSeconds = String(Math.max(1, Math.round(watchMs / 1000)));
    const query = { watch: "true", allowWatchBookmarks: "true", resourceVersion, timeoutSeconds };
    const { status, body } = await this.#get(asked, query, signal, inactivityMs);
    if (status !== 200) throw refusalOf(asked, status, await textOf(body, asked));
    const lines = new LineReader(MOST_EVENT_BYTES);
    for await (const part of body) {
      yield linesOf(lines, part, asked).map((line) => {
        const event = parseJson(line) as WatchEvent | undefined;
        if (typeof event?.type !== "string" || !isObject(event.object)) throw invalidAnswer(asked, line);
        if (event.type === "ERROR") throw refusal(asked, event.object ?? {});
        return event;
      });
    }
  }

  [Symbol.dispose](): void {
    this.#requests[Symbol.dispose]();
  }

  async #read(asked: Asked, query: Record<string, string | undefined>, signal: AbortSignal): Promise<string> {
    const { status, body } = await this.#get(asked, query, signal);
    const text = await textOf(body, asked);
    if (status !== 200) throw refusalOf(asked, status, text);
    return text;
  }

  #get(asked: Asked, query: Record<string, string | undefined>, signal: AbortSignal, bodyLimitMs?: number) {
    const { labelSelector } = this.#options.resource;
    return this.#requests.send(asked, { query: { labelSelector, ...query } }, signal, bodyLimitMs);
  }
}

function linesOf(reader: LineReader, part: Uint8Array, asked: Asked): string[] {
  try {
    return reader.read(part);
  } catch (error) {
    throw invalidAnswer(asked, (error as Error).message);
  }
}

function isObject(value: unknown): boolean {
  return typeof value === "object" && value !== null;
}
