import type { ServiceInstance } from "@rollcall/core";
import { isHost, isPort, isText } from "@rollcall/core/adapter";

/** The subjects of one service. */
export interface Subjects {
  /** Wildcard for all of them: the only permission that a node needs, to publish and to subscribe. */
  readonly all: string;
  /** Announcements and heartbeats, one every third of the TTL. */
  readonly alive: string;
  /** Goodbyes. */
  readonly bye: string;
  /** Queries. Announced nodes answer on the reply subject. */
  readonly who: string;
  /** Reply subject of one query. It is below the service, so that no permission for an inbox is needed. */
  answers(token: string): string;
}

/** Version in every message. New fields do not change it; it changes when an old reader would misread a message. */
const VERSION = 1;

/** Size limit of a message, in bytes. It bounds the memory that other clients can use here. */
export const MAX_MESSAGE_BYTES = 8192;

/** Longest TTL, in milliseconds. */
export const MAX_TTL_MS = 86_400_000;

/** The content of an announcement. */
export interface Lease {
  /**
   * Id of one announcement. A repeated announcement of an instance has a new one, so that late messages are ignored.
   */
  readonly lease: string;
  readonly instance: ServiceInstance;
  /** Milliseconds for which the lease holds after its last heartbeat. */
  readonly ttlMs: number;
}

export function encodeQuestion(): string {
  return JSON.stringify({ v: VERSION });
}

export function encodeAlive({ lease, ttlMs, instance }: Lease): string {
  const { host, port, id, metadata } = instance;
  return JSON.stringify({ v: VERSION, lease, ttlMs, host, port, id, meta: metadata });
}

export function encodeBye(lease: string): string {
  return JSON.stringify({ v: VERSION, lease });
}

/** @throws Error that describes the invalid field */
export function decodeAlive(data: Uint8Array): Lease {
  const { lease, ttlMs, host, port, id, meta = {} } = decode(data);
  const need = (holds: boolean, field: string, what: string) => {
    if (!holds) throw new Error(`its ${field} is not ${what}`);
  };
  need(isText(lease), "lease", "a string");
  need(typeof ttlMs === "number" && ttlMs > 0 && ttlMs <= MAX_TTL_MS, "ttlMs", `a number from 1 to ${MAX_TTL_MS}`);
  need(isText(host) && isHost(host), "host", "a name or an IP address");
  need(isPort(port), "port", "a number from 1 to 65535");
  need(id === undefined || isText(id), "id", "a string");
  need(
    isObject(meta) && Object.values(meta).every((value) => typeof value === "string"),
    "meta",
    "an object of strings",
  );
  return {
    lease: lease as string,
    ttlMs: ttlMs as number,
    instance: {
      host: host as string,
      port: port as number,
      ...(id === undefined ? {} : { id: id as string }),
      ...(Object.keys(meta as object).length === 0 ? {} : { metadata: meta as Record<string, string> }),
    },
  };
}

/** The id of the withdrawn lease. @throws Error that describes the invalid field */
export function decodeBye(data: Uint8Array): string {
  const { lease } = decode(data);
  if (!isText(lease)) throw new Error("its lease is not a string");
  return lease;
}

function decode(data: Uint8Array): Record<string, unknown> {
  if (data.length > MAX_MESSAGE_BYTES) throw new Error(`it has ${data.length} bytes, more than ${MAX_MESSAGE_BYTES}`);
  const message: unknown = JSON.parse(new TextDecoder("utf-8", { fatal: true }).decode(data));
  if (!isObject(message)) throw new Error("it is not an object");
  if (message.v !== VERSION) {
    throw new Error(`it has version ${JSON.stringify(message.v)}, and this node reads version ${VERSION}`);
  }
  return message;
}

function isObject(value: unknown): value is Record<string, unknown> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

export function subjectsOf(prefix: string, service: string): Subjects {
  const base = `${prefix}.${service}`;
  return Object.freeze({
    all: `${base}.>`,
    alive: `${base}.alive`,
    bye: `${base}.bye`,
    who: `${base}.who`,
    answers: (token: string) => `${base}.here.${token}`,
  });
}

/** The wildcard `all` of the service `orders` also matches the subjects of `orders.eu`, which this leaves out. */
export function isOfService(subject: string, all: string): boolean {
  const base = all.slice(0, -1);
  return subject.startsWith(base) && /^(alive|bye|who|here\.[^.]+)$/.test(subject.slice(base.length));
}

/** Whether a text can be part of a subject: words separated by dots, without NATS wildcards. */
export function isSubjectPart(text: unknown): text is string {
  return typeof text === "string" && text.length <= 200 && /^[\w-]+(\.[\w-]+)*$/.test(text);
}
