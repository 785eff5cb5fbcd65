/** The codes of errors in answers. Codes are stable, messages can change. */
export const MANAGEMENT_ERROR_CODES = Object.freeze({
  UNAUTHORIZED: "the request needs a valid token",
  READ_ONLY: "the token only reads reports, and the request needs the full token",
  NOT_FOUND: "there is no such route; the message lists all",
  METHOD_NOT_ALLOWED: "the route exists for other methods; the header `Allow` lists them",
  INVALID_REQUEST: "the address, the query or the body is invalid; the message says what is expected",
  TOO_LARGE: "the body is larger than 16 KiB",
  UNKNOWN_NODE: "the node is not a member of the cluster",
  NODE_REACHABLE: "the member to be downed is reachable, and the request is not forced",
  UNKNOWN_TYPE: "no reachable member hosts entities of that type",
  NOT_CALLABLE: "the program does not allow calls of that method, or the type has no such method",
  ENTITY_FAILED: "the owner of the key could not do it, mostly because of its store; the message says why",
  NO_MANAGEMENT: "the program of the other node does not use this package",
  NODE_DOWN: "the other node is down, or has left",
  NO_ANSWER: "the other node did not respond in time",
  NOT_UP: "this node is not up, so it may not know all members",
  TOO_MANY_STREAMS: "too many clients receive events",
  FAILED: "the node could not respond; its log has the reason",
} as const);

export type ManagementErrorCode = keyof typeof MANAGEMENT_ERROR_CODES;

const STATUS: Readonly<Record<ManagementErrorCode, number>> = {
  UNAUTHORIZED: 401,
  READ_ONLY: 403,
  NOT_FOUND: 404,
  METHOD_NOT_ALLOWED: 405,
  INVALID_REQUEST: 400,
  TOO_LARGE: 413,
  UNKNOWN_NODE: 404,
  NODE_REACHABLE: 409,
  UNKNOWN_TYPE: 404,
  NOT_CALLABLE: 403,
  ENTITY_FAILED: 502,
  NO_MANAGEMENT: 502,
  NODE_DOWN: 502,
  NO_ANSWER: 504,
  NOT_UP: 503,
  TOO_MANY_STREAMS: 503,
  FAILED: 500,
};

const BRAND = Symbol.for("@rollcall/management.error");

/** An error that the client receives, with its message. */
export class ManagementError extends Error {
  override readonly name = "ManagementError";
  readonly code: ManagementErrorCode;
  readonly headers: Readonly<Record<string, string>>;

  /** @param message what happened, and what to do. Contains no secret */
  constructor(code: ManagementErrorCode, message: string, headers: Readonly<Record<string, string>> = {}) {
    super(message);
    Object.defineProperty(this, BRAND, { value: true });
    this.code = code;
    this.headers = headers;
  }

  /** The status of the answer. */
  get status(): number {
    return STATUS[this.code];
  }
}

/** Whether a value is a `ManagementError` of any copy of this package. */
export function isManagementError(value: unknown): value is ManagementError {
  return value instanceof Error && BRAND in value;
}
