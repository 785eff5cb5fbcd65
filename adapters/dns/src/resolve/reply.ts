import { isIP } from "node:net";
import type { DiscoveryErrorCode } from "@rollcall/core";
import {
  type AddressRecord,
  type DnsRecord,
  isAddress,
  type Message,
  type Query,
  type Question,
  type SrvRecord,
} from "../wire/message.js";
import { isDomainName, nameKey } from "../wire/names.js";

/** The meaning of one message. */
export type Reply =
  | ({ readonly kind: "answer" } & Answer)
  /** The answer is incomplete; TCP can carry all of it. */
  | { readonly kind: "truncated"; readonly why: string }
  /** The server does not support EDNS (RFC 6891). */
  | { readonly kind: "noEdns" }
  /** `why` completes "the server …". */
  | {
      readonly kind: "failure";
      readonly code: DiscoveryErrorCode;
      readonly why: string;
      readonly continuesSearch: boolean;
    };

export interface Answer {
  /** Records of the queried type at the end of the alias chain. */
  readonly records: readonly (AddressRecord | SrvRecord)[];
  /** Whether the name has records, even if they are unreadable or only an alias. */
  readonly endsSearch: boolean;
  /** Whether the server says that the name has no records of any type (NXDOMAIN). */
  readonly doesNotExist?: boolean;
  /** The name to query next, if the server did not follow the alias itself. */
  readonly alias?: string;
  /** Seconds for which the answer holds, also one without records; undefined if the server gives none. */
  readonly ttl?: number;
  /** Addresses of targets from the additional section. */
  readonly glue: readonly AddressRecord[];
  readonly malformed: readonly string[];
}

const RESPONSE_CODES = ["NOERROR", "FORMERR", "SERVFAIL", "NXDOMAIN", "NOTIMP", "REFUSED"] as const;
const BADVERS = 16;
const TYPE_NUMBERS = Object.freeze({ A: 1, AAAA: 28, SRV: 33 });
const IN = 1;

/**
 * Reads a message as the answer to a query. Undefined for any other message, which the caller ignores. An answer has
 * the query's id and repeats its question (RFC 5452 section 9.1); some servers omit the question when they refuse.
 */
export function readReply(message: Message, query: Query): Reply | undefined {
  const { id, question } = query;
  if (!message.isResponse || message.id !== id || message.opcode !== 0) return undefined;
  const code = RESPONSE_CODES[message.rcode];
  const isVerdict = code === "NOERROR" || code === "NXDOMAIN";
  const [asked, ...more] = message.questions;
  const isOurs = asked !== undefined && more.length === 0 && isSame(asked, question);
  if (!isOurs && (isVerdict || asked !== undefined)) return undefined;
  if (!isVerdict) return refusal(message, code, query);
  if (message.isTruncated) return { kind: "truncated", why: "sent a truncated response" };
  if (message.damage !== undefined) return { kind: "truncated", why: `sent a damaged response: ${message.damage}` };
  return verdict(message, question);
}

function isSame(asked: Message["questions"][number], { name, type }: Question): boolean {
  return asked.type === TYPE_NUMBERS[type] && asked.class === IN && nameKey(asked.name) === nameKey(name);
}

function refusal({ rcode }: Message, code: string | undefined, { edns }: Query): Reply {
  if (edns && (code === "FORMERR" || code === "NOTIMP" || rcode === BADVERS)) return { kind: "noEdns" };
  switch (code) {
    case "REFUSED":
      return failure("FORBIDDEN", "refuses to respond (REFUSED); allow this host to query it, or set another server");
    case "SERVFAIL":
      return failure(
        "UNAVAILABLE",
        "cannot resolve the name (SERVFAIL); check its log, and the zone's own servers",
        true,
      );
    default:
      return failure("INVALID_RESPONSE", `responds with an error (${code ?? `code ${rcode}`}); check its log`);
  }
}

function verdict(message: Message, { name, type }: Question): Reply {
  const { answers, authorities, malformed } = message;
  const chain = followAliases(answers, name);
  if (chain === undefined) return failure("INVALID_RESPONSE", `has a loop in the aliases of ${name}`);
  const records = answers.filter(
    (record): record is AddressRecord | SrvRecord =>
      record.type === type && nameKey(record.name) === nameKey(chain.end),
  );
  const doesNotExist = message.rcode !== 0;
  if (doesNotExist && records.length > 0)
    return failure("INVALID_RESPONSE", `has records of ${name}, but also says that it does not exist`);
  const endsSearch = !doesNotExist && answers.length + malformed.length > 0;
  const glue = message.additionals.filter(isAddress);
  if (records.length > 0) {
    return {
      kind: "answer",
      records,
      endsSearch,
      ttl: Math.min(chain.ttl, ...records.map(({ ttl }) => ttl)),
      glue,
      malformed,
    };
  }
  if (isIP(chain.end) !== 0) {
    return failure("INVALID_RESPONSE", `has the address ${chain.end} as an alias of ${name}; use an address record`);
  }
  const isAbout = (record: DnsRecord) => nameKey(record.name) === nameKey(name);
  if (answers.length > 0 && !answers.some(isAbout)) {
    return failure("INVALID_RESPONSE", `responds about ${answers[0]?.name} when queried for ${name}`);
  }
  const soa = authorities.find((record) => record.type === "SOA");
  const isReferral = soa === undefined && !message.isAuthoritative && authorities.some(({ type }) => type === "NS");
  if (chain.end !== name && !doesNotExist && soa === undefined && malformed.length === 0) {
    if (!isDomainName(chain.end)) return failure("INVALID_RESPONSE", `has an alias of ${name} that is not a host name`);
    return { kind: "answer", records, endsSearch, alias: chain.end, ttl: chain.ttl, glue, malformed };
  }
  // Such a server knows nothing about the name; see `send_dg` in resolv/res_send.c of glibc.
  const isLame = !endsSearch && !message.isAuthoritative && !message.isRecursive && message.additionals.length === 0;
  if ((isReferral || isLame) && !doesNotExist) {
    const why = isReferral ? "refers to other servers" : "is neither authoritative nor recursive";
    return failure("INVALID_RESPONSE", `${why}; set a recursive resolver instead`, !isLame);
  }
  // RFC 2308 section 5: the smaller of the two is the TTL of a negative answer.
  const ttl = soa === undefined ? undefined : Math.min(soa.ttl, soa.minimum, chain.ttl);
  return { kind: "answer", records, endsSearch, doesNotExist, ...(ttl === undefined ? {} : { ttl }), glue, malformed };
}

/** The end of the alias chain in an answer with the shortest TTL on the way; undefined for a loop. */
function followAliases(answers: readonly DnsRecord[], name: string): { end: string; ttl: number } | undefined {
  const aliases = new Map(
    answers.flatMap((record) => (record.type === "CNAME" ? [[nameKey(record.name), record] as const] : [])),
  );
  let end = name;
  let ttl = Number.POSITIVE_INFINITY;
  for (let steps = 0; steps <= aliases.size; steps++) {
    const alias = aliases.get(nameKey(end));
    if (alias === undefined) return { end, ttl };
    [end, ttl] = [alias.target, Math.min(ttl, alias.ttl)];
  }
  return undefined;
}

function failure(code: DiscoveryErrorCode, why: string, continuesSearch = false): Reply {
  return { kind: "failure", code, why, continuesSearch };
}
