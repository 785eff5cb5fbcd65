import { type Clock, type Random, sleep, systemClock, systemRandom } from "@rollcall/core";
import { secretTexts, shownUrl, wallTime } from "@rollcall/core/adapter";
import {
  explain,
  failure,
  isDenied,
  isRefused,
  isThrottled,
  isUnknownService,
  lacksRegion,
  retryAfterOf,
} from "./failures.js";
import type { AwsClient, AwsOptions, Complete } from "./options.js";
import { type WithMiddleware, withResponseLimit } from "./response-limit.js";
import type { OwnClient, Sdk } from "./sdk.js";
import { ownTask } from "./task-metadata.js";

/** The limits of the delay after a throttled request, in milliseconds. It doubles each time. */
const FIRST_BACKOFF_MS = 2_000;
const MAX_BACKOFF_MS = 60_000;
/** A longer `Retry-After` counts as this, in milliseconds. */
const MAX_RETRY_AFTER_MS = 300_000;

/** One lookup. */
export interface Call {
  readonly signal: AbortSignal;
  /** The time of its timeout, on the discovery's clock. */
  readonly deadline: number;
}

/** The part of a command's type that names its output. */
interface Command<Output> extends WithMiddleware {
  resolveMiddleware(...args: never[]): (...args: never[]) => Promise<{ output: Output }>;
}

interface Destination {
  readonly region?: string | undefined;
  /** Undefined for the usual endpoint of the region. */
  readonly url?: string | undefined;
}

/** The requests of one discovery to one API. They share a client, and the backoff after throttling. */
export class Api<Module> {
  readonly #name: string;
  readonly #sdk: Sdk<Module>;
  readonly #options: Complete<AwsOptions>;
  readonly #clock: Clock;
  readonly #random: Random;
  #own: OwnClient | undefined;
  #region: string | undefined;
  /** The region and endpoint of the first request that has succeeded. The SDK tells them only asynchronously. */
  #destination: Destination | undefined;
  /** How far the clock of AWS is ahead, as an earlier client has learnt it. */
  #clockOffsetMs = 0;
  #backoffMs = 0;
  #throttled: { readonly until: number; readonly thrown: unknown } | undefined;

  constructor(name: string, sdk: Sdk<Module>, options: Complete<AwsOptions>) {
    this.#name = name;
    this.#sdk = sdk;
    this.#options = options;
    this.#region = options.region;
    this.#clock = options.clock ?? systemClock;
    this.#random = options.random ?? systemRandom;
  }

  /**
   * @param list the member of the response that has to be an array, so that a foreign response is no empty listing
   * @returns undefined if the service in the request does not exist
   */
  async send<Output, List extends string>(
    action: string,
    list: List,
    { signal, deadline }: Call,
    command: (module: Module) => Command<Output>,
  ): Promise<(Output & { [Key in List & keyof Output]-?: NonNullable<Output[Key]> }) | undefined> {
    const module = await this.#sdk.load().catch((error: Error) => {
      throw Object.assign(failure(this.#name, "MISCONFIGURED", error.message), { cause: error.cause });
    });
    const explained = explain.bind(null, this.#name, `${this.#sdk.prefix}:${action}`, this.#options.url);
    let mayRenew = this.#options.client === undefined;
    let mayAskTask = mayRenew;
    for (;;) {
      const pauseMs = this.#pauseMs(deadline, explained);
      if (pauseMs > 0) await sleep(this.#clock, pauseMs, signal);
      signal.throwIfAborted();
      const client = this.#client(module);
      let output: unknown;
      try {
        output = await client.send(withResponseLimit(command(module)) as never, { abortSignal: signal } as never);
      } catch (error) {
        if (isUnknownService(error)) return undefined;
        if (lacksRegion(error) && mayAskTask) {
          mayAskTask = false;
          this.#region ??= (await ownTask(this.#name, signal))?.TaskARN?.split(":")[3];
          this.#forget(client);
          if (this.#region) continue;
        }
        // The SDK keeps credentials until their expiration, or for ever. A new client asks for them again.
        if (isRefused(error) || isDenied(error)) this.#forget(client);
        if (isThrottled(error)) this.#backOff(error);
        else if (isRefused(error) && mayRenew) mayRenew = false;
        else throw explained(error);
        continue;
      }
      this.#backoffMs /= 2;
      this.#destination ??= await destinationOf(client);
      return this.#withList(output, action, list) as never;
    }
  }

  /** How long the API is still throttled. @throws its latest refusal if that lasts until the deadline */
  #pauseMs(deadline: number, explained: (thrown: unknown) => Error): number {
    const { until = 0, thrown } = this.#throttled ?? {};
    const pauseMs = until - this.#clock.now();
    if (pauseMs > 0 && until >= deadline) throw explained(thrown);
    return pauseMs;
  }

  #withList(output: unknown, action: string, list: string): unknown {
    if (Array.isArray(Object(output)[list])) return output;
    const what = `the response to ${action} has no ${list}. Check that url is an endpoint of ${this.#sdk.name}.`;
    throw failure(this.#name, "INVALID_RESPONSE", what);
  }

  /** Such as `in the region eu-west-1`, for messages. It makes no request. */
  describeDestination(): string {
    const { client, url = this.#destination?.url } = this.#options;
    const region = this.#destination?.region ?? this.#region ?? (client ? undefined : process.env.AWS_REGION);
    const unknown = client ? "the region of the option client" : "the default region";
    return `${url ? `at ${shownUrl(url)} ` : ""}in ${region ? `the region ${region}` : unknown}`;
  }

  dispose(): void {
    this.#own?.destroy();
  }

  #backOff(thrown: unknown): void {
    this.#backoffMs = Math.min(Math.max(2 * this.#backoffMs, FIRST_BACKOFF_MS), MAX_BACKOFF_MS);
    const header = retryAfterOf(thrown) ?? "0";
    const askedMs = /^\d+$/.test(header) ? 1_000 * Number(header) : Date.parse(header) - wallTime(this.#clock);
    const delayMs = Math.max(this.#backoffMs * (1 - 0.75 * this.#random()), Math.min(askedMs || 0, MAX_RETRY_AFTER_MS));
    this.#throttled = { until: this.#clock.now() + delayMs, thrown };
  }

  /** The next request creates a new client. */
  #forget(client: AwsClient): void {
    if (this.#own !== client) return;
    this.#clockOffsetMs = this.#own.config.systemClockOffset;
    this.#own = undefined;
  }

  #client(module: Module): AwsClient {
    const { client, credentials, url } = this.#options;
    if (client !== undefined) return client;
    this.#own ??= this.#sdk.create(module, {
      ...(this.#region && { region: this.#region }),
      systemClockOffset: this.#clockOffsetMs,
      // Otherwise the SDK puts `data-` before the host for Cloud Map.
      ...(url && { endpoint: url, disableHostPrefix: true }),
      ...(credentials && {
        credentials: async () => ({
          ...secretTexts(typeof credentials === "function" ? await credentials() : credentials),
        }),
      }),
      // The SDK would repeat a throttled request within a second, on timers of its own.
      maxAttempts: 1,
      // Without those retries, a connection that the server closes between two polls could fail a lookup.
      requestHandler: { httpAgent: { keepAlive: false }, httpsAgent: { keepAlive: false } },
    });
    return this.#own;
  }
}

/** Call it after a request. The client has then resolved its configuration, and need not ask a metadata service. */
async function destinationOf(client: AwsClient): Promise<Destination> {
  try {
    const { config } = Object(client);
    const [region, endpoint] = [await config.region(), await config.endpoint?.()];
    const { protocol, hostname, port } = Object(endpoint);
    return { region, url: hostname && `${protocol}//${hostname}${port ? `:${port}` : ""}` };
  } catch {
    // The option client also takes an object that has only `send`.
    return {};
  }
}
