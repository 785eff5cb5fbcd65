import type { Attempt } from "../repeated-call.js";
import { reasonOf, Verdict } from "../verdict.js";
import { isConnectError } from "./connect-errors.js";
import type { Dispatch, RequestOptions, ResponseHandler } from "./dispatch.js";
import { copyOf } from "./headers.js";
import { outcomeOf, type Phase } from "./outcome.js";
import { RequestBody } from "./request-body.js";

/** The part of a URL that names a service. */
export interface ServiceOrigin {
  readonly protocol: string;
  readonly host: string;
  /** The name for TLS. Undefined for plain HTTP, and for an address. */
  readonly servername: string | undefined;
}

/**
 * One request of undici to a service, over all its attempts. It passes the events of a response on to the caller's
 * handler, and tells the balancer how each attempt has ended. It is a class, because a closure for each event would slow
 * each `fetch`.
 *
 * What has to stay true: another attempt follows only if undici has failed to connect, the body is unread, and the
 * caller still waits. The handler gets one end, whatever the number of attempts.
 */
export class ServiceRequest implements ResponseHandler {
  readonly #handler: ResponseHandler;
  readonly #options: RequestOptions;
  readonly #service: ServiceOrigin;
  readonly #headers: object;
  readonly #body: RequestBody;
  #attempt: PromiseWithResolvers<void> | undefined;
  /** The attempt as the balancer counts it. A balancer of the program may pass none. */
  #counted: Attempt | undefined;
  /** Belongs to the present attempt. */
  #origin = "";
  #phase: Phase = "dispatching";
  /** The error of the last attempt, which the handler gets if no other follows. */
  #error: unknown;
  /** What the handler has thrown. */
  #thrown: unknown;
  #isAskedForAbort = false;
  /** Whether the handler has got its error. The present attempt may still be connecting. */
  #hasFailed = false;

  constructor(options: RequestOptions, handler: ResponseHandler, service: ServiceOrigin, headers: object) {
    this.#options = options;
    this.#handler = handler;
    this.#service = service;
    this.#headers = headers;
    this.#body = new RequestBody(options.body);
  }

  /** Sends the request to one instance. Rejects with a {@link Verdict} unless the instance has responded well. */
  attempt(dispatch: Dispatch, address: string, counted: Attempt | undefined): Promise<void> {
    if (this.#hasFailed) throw new Verdict(undefined);
    const { protocol, servername } = this.#service;
    const origin = `${protocol}//${address}`;
    this.#attempt = Promise.withResolvers();
    this.#origin = origin;
    this.#counted = counted;
    const options = { ...this.#options, origin, headers: copyOf(this.#headers), body: this.#body.value };
    // undici would take the name for TLS from `Host`, which the client of a gateway can choose.
    if (servername !== undefined) options.servername ??= servername;
    this.#phase = "dispatching";
    try {
      dispatch(options, this);
    } catch (error) {
      this.onResponseError(null, error);
    }
    if (this.#phase === "dispatching") this.#phase = "connecting";
    return this.#attempt.promise;
  }

  /** Fails the request, because the balancer has no instance left for it. Does nothing if the request has ended. */
  gaveUp(thrown: unknown): void {
    if (!(thrown instanceof Verdict)) this.#fail(null, thrown);
    else if (thrown.mayRepeat) this.#fail(null, this.#error);
  }

  onRequestStart(controller: unknown, context: unknown): void {
    this.#phase = "sending";
    if (this.#hasFailed) return void Object(controller).abort(new DOMException("The caller has left.", "AbortError"));
    this.#handler.onRequestStart?.(controller, context);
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

  onResponseStart(controller: unknown, status: number, received: unknown, text: unknown): void {
    this.#phase = status >= 200 ? "responding" : "sending";
    if (status >= 500) this.#attempt?.reject(new Verdict("failed", `the status ${status}`));
    else if (status >= 400) this.#counted?.rejected();
    // Each other call lasts until the end of its body.
    else if (/^text\/event-stream/i.test(Object(received)["content-type"])) this.#attempt?.resolve();
    try {
      this.#handler.onResponseStart?.(controller, status, received, text);
    } catch (error) {
      this.#thrown = error;
      throw error;
    }
  }

  onResponseData(controller: unknown, chunk: unknown): void {
    try {
      this.#handler.onResponseData?.(controller, chunk);
    } catch (error) {
      this.#thrown = error;
      throw error;
    }
  }

  onResponseEnd(...details: unknown[]): void {
    this.#attempt?.resolve();
    this.#handler.onResponseEnd?.(...details);
  }

  onResponseError(controller: unknown, error: unknown): void {
    const { aborted, paused } = Object(controller);
    const outcome = outcomeOf({
      error,
      phase: this.#phase,
      isOfConnect: isConnectError(error, this.#origin),
      isOfCaller: error === this.#thrown || error === this.#body.error,
      hasAborted: aborted === true,
      isPaused: paused === true,
    });
    const mayRepeat = outcome === "unreachable" && this.#body.isUnread && this.#isAwaited();
    this.#error = error;
    if (outcome === "ok") this.#attempt?.resolve();
    else this.#attempt?.reject(new Verdict(outcome && "failed", reasonOf(error), mayRepeat));
    if (!mayRepeat) this.#fail(controller, error);
  }

  /**
   * Only a controller tells that the caller has left, and undici gives the handler one only with a connection. So the
   * handler gets one from here before the first repetition. Like undici's own after a redirect, a later one replaces it.
   */
  #isAwaited(): boolean {
    if (this.#isAskedForAbort) return !this.#hasFailed;
    this.#isAskedForAbort = true;
    const controller = {
      aborted: false,
      paused: false,
      reason: null as unknown,
      pause() {},
      resume() {},
      abort: (reason: unknown) => {
        // With a connection, the handler aborts through undici's controller.
        if (this.#phase === "sending" || this.#phase === "responding") return;
        this.#fail(Object.assign(controller, { aborted: true, reason }), reason);
      },
    };
    try {
      this.#handler.onRequestStart?.(controller, null);
    } catch (error) {
      this.#fail(null, error);
    }
    return !this.#hasFailed;
  }

  #fail(controller: unknown, error: unknown): void {
    if (this.#hasFailed) return;
    this.#hasFailed = true;
    this.#handler.onResponseError?.(controller, error);
  }
}
