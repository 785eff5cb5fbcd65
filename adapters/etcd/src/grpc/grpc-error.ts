/** The gRPC status codes that etcd uses; see https://grpc.github.io/grpc/core/md_doc_statuscodes.html. */
export const STATUS = Object.freeze({
  CANCELLED: 1,
  INVALID_ARGUMENT: 3,
  DEADLINE_EXCEEDED: 4,
  PERMISSION_DENIED: 7,
  OUT_OF_RANGE: 11,
  UNAVAILABLE: 14,
  UNAUTHENTICATED: 16,
});

/** A failed call: the server returned an error, or no answer. */
export class GrpcError extends Error {
  override readonly name = "GrpcError";
  readonly status: number;

  constructor(status: number, message: string, cause?: unknown) {
    super(message, cause === undefined ? {} : { cause });
    this.status = status;
  }
}

/** The error in a call's trailers; undefined for a successful call. */
export function statusError(headers: Readonly<Record<string, unknown>>): GrpcError | undefined {
  const status = Number(headers["grpc-status"] ?? Number.NaN);
  if (status === 0) return undefined;
  const message = headers["grpc-message"];
  if (Number.isNaN(status)) return new GrpcError(STATUS.UNAVAILABLE, "the response ended without a status");
  return new GrpcError(status, typeof message === "string" && message !== "" ? unescaped(message) : `status ${status}`);
}

/** A server gave no answer in time. */
export function silent(timeoutMs: number): GrpcError {
  return new GrpcError(STATUS.DEADLINE_EXCEEDED, `no response within ${timeoutMs} ms`);
}

/** Decodes a percent-encoded message; an invalid one is returned unchanged. */
function unescaped(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text;
  }
}
