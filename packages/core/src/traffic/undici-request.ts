/** One request of undici to a service, over all its attempts. */
import { NO_VERDICT } from "./repeated-call.js";

/** What Rollcall reads of a request of undici 8. Core does not depend on that package. */
export interface RequestOptions {
  readonly origin?: unknown;
  readonly path?: unknown;
  readonly headers?: unknown;
  readonly body?: unknown;
}

/** The arguments are only passed on. */
export interface ResponseHandler {
  onRequestStart?(...details: unknown[]): void;
  onBodySent?(...details: unknown[]): void;
  onRequestSent?(): void;
  onRequestUpgrade?(...details: unknown[]): void;
  onResponseStarted?(): void;
  onResponseStart?(...details: unknown[]): void;
  onResponseData?(...details: unknown[]): void;
  onResponseEnd?(...details: unknown[]): void;
  onResponseError?(...details: unknown[]): void;
}

export type Dispatch<Options = RequestOptions, Handler = ResponseHandler> = (
  options: Options,
  handler: Handler,
) => boolean;

/** Counts against the instance, and is no reason for the balancer to try another one. No caller sees it. */
const WAS_SENT = new Error("the request has failed after it was sent");

/**
 * Passes the events of a response on to the caller's handler, and tells the balancer how the attempt has ended. It is a
 * class, because a closure for each event would slow each `fetch`.
 */
export class ServiceRequest implements ResponseHandler {
  readonly #handler: ResponseHandler;
  readonly #options: RequestOptions;
  /** Until then, undici has written nothing and has not read the body. */
  #hasStarted = false;
  #isDispatching = false;
  #hasResponded = false;
  #attempt: PromiseWithResolvers<void> | undefined;

  constructor(options: RequestOptions, handler: ResponseHandler) {
    this.#options = options;
    this.#handler = handler;
  }

  /** Sends the request to one instance. Settles with the verdict on that instance. */
  attempt(dispatch: Dispatch, origin: string, headers: readonly unknown[]): Promise<void> {
    this.#attempt = Promise.withResolvers();
    this.#isDispatching = true;
    dispatch({ ...this.#options, origin, headers }, this);
    this.#isDispatching = false;
    return this.#attempt.promise;
  }

  /** The balancer has given up. After the start, the handler has had the response or the error. */
  failed(error: unknown): void {
    if (!this.#hasStarted) this.#handler.onResponseError?.(null, error);
  }

  onRequestStart(...details: unknown[]): void {
    this.#hasStarted = true;
    this.#handler.onRequestStart?.(...details);
  }

  onBodySent(...details: unknown[]): void {
    this.#handler.onBodySent?.(...details);
  }

  onRequestSent(): void {
    this.#handler.onRequestSent?.();
  }

  onRequestUpgrade(...details: unknown[]): void {
    this.#attempt?.resolve();
    this.#handler.onRequestUpgrade?.(...details);
  }

  onResponseStarted(): void {
    this.#handler.onResponseStarted?.();
  }

  onResponseStart(controller: unknown, status: number, received: unknown, ...details: unknown[]): void {
    this.#hasResponded = status >= 200;
    if (status >= 500) this.#attempt?.reject(WAS_SENT);
    // Each other call lasts until the end of its body.
    else if (/^text\/event-stream/i.test(Object(received)["content-type"])) this.#attempt?.resolve();
    this.#handler.onResponseStart?.(controller, status, received, ...details);
  }

  onResponseData(...details: unknown[]): void {
    this.#handler.onResponseData?.(...details);
  }

  onResponseEnd(...details: unknown[]): void {
    this.#attempt?.resolve();
    this.#handler.onResponseEnd?.(...details);
  }

  onResponseError(controller: unknown, error: unknown): void {
    const { aborted, paused } = Object(controller);
    // A response is paused while its caller does not read.
    const hasGivenUp = aborted === true && (paused === true || !isTimeout(error));
    if (hasGivenUp && this.#hasResponded) this.#attempt?.resolve();
    // undici refuses an invalid request at once. The body of a proxy's request breaks if its own client leaves.
    const isExcused = this.#isDispatching || hasGivenUp || Object(this.#options.body).errored === error;
    if (!isExcused && !this.#hasStarted) return void this.#attempt?.reject(error);
    this.#hasStarted = true;
    this.#attempt?.reject(isExcused ? NO_VERDICT : WAS_SENT);
    this.#handler.onResponseError?.(controller, error);
  }
}

/** Of `AbortSignal.timeout`, or of axios. */
function isTimeout(error: unknown): boolean {
  const { code, name } = Object(error);
  return name === "TimeoutError" || code === "ETIMEDOUT";
}
