import { isHost } from "@rollcall/core/adapter";

/** Content of a TXT record. */
export interface TxtContent {
  /** The instance's id, under the key `id`. */
  readonly id?: string;
  /** The host name, under the key `host`; only if the announcing node could not resolve it. */
  readonly host?: string;
  /** All other keys. */
  readonly metadata: Readonly<Record<string, string>>;
}

/** RFC 6763 section 6.4: printable US-ASCII except "=". */
const KEY = /^[\x20-\x3c\x3e-\x7e]+$/;
const MAX_PAIR_BYTES = 255;
/** RFC 6763 section 6.2: a longer record does not fit an Ethernet packet. */
const MAX_BYTES = 1300;

/**
 * Encodes the strings of a TXT record.
 *
 * @throws TypeError with a message that completes "cannot announce this instance: "
 */
export function writeTxt({ id, host, metadata }: TxtContent): Buffer[] {
  const seen = new Set<string>();
  const texts: Buffer[] = [];
  const write = (key: string, value: string) => {
    if (seen.has(key.toLowerCase())) throw new TypeError(`the key ${show(key)} exists twice; case is ignored.`);
    seen.add(key.toLowerCase());
    const text = Buffer.from(`${key}=${value}`);
    if (text.length > MAX_PAIR_BYTES) {
      throw new TypeError(`${show(key)} with its value has ${text.length} bytes; the limit is ${MAX_PAIR_BYTES}.`);
    }
    texts.push(text);
  };
  if (id !== undefined) write("id", id);
  if (host !== undefined) write("host", host);
  for (const [key, value] of Object.entries(metadata)) {
    if (!KEY.test(key)) throw new TypeError(`the metadata key ${show(key)} is not printable ASCII without "=".`);
    if (isReserved(key)) throw new TypeError(`the metadata key ${show(key)} is reserved; use another one.`);
    write(key, value);
  }
  const total = texts.reduce((sum, text) => sum + text.length + 1, 0);
  if (total > MAX_BYTES) throw new TypeError(`id and metadata have ${total} bytes; the limit is ${MAX_BYTES}.`);
  // A TXT record needs at least one string, which may be empty (RFC 6763 section 6.1).
  return texts.length === 0 ? [Buffer.alloc(0)] : texts;
}

/**
 * Decodes any host's TXT record (RFC 6763 section 6.4). If a key exists twice, in any case, the first counts. A key
 * without "=" has the value "". A string without a key is ignored.
 */
export function readTxt(texts: Iterable<Buffer>): TxtContent {
  const pairs = new Map<string, readonly [key: string, value: string]>();
  for (const text of texts) {
    const whole = text.toString("utf8");
    const separator = whole.indexOf("=");
    const key = separator < 0 ? whole : whole.slice(0, separator);
    if (key === "" || pairs.has(key.toLowerCase())) continue;
    pairs.set(key.toLowerCase(), [key, separator < 0 ? "" : whole.slice(separator + 1)]);
  }
  const id = pairs.get("id")?.[1];
  const host = pairs.get("host")?.[1];
  return {
    ...(id ? { id } : {}),
    ...(host !== undefined && isHost(host) ? { host } : {}),
    metadata: Object.fromEntries([...pairs.values()].filter(([key]) => !isReserved(key))),
  };
}

function isReserved(key: string): boolean {
  return ["id", "host"].includes(key.toLowerCase());
}

function show(key: string): string {
  return JSON.stringify(key);
}
