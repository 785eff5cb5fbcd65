/** The types of undici 8 that the interceptor uses. Core does not depend on that package. */

/** What Rollcall reads of a request. */
export interface RequestOptions {
  readonly origin?: unknown;
  readonly path?: unknown;
  readonly query?: unknown;
  readonly servername?: unknown;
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
