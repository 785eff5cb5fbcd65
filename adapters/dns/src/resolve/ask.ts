import { randomInt } from "node:crypto";
import { type Clock, type Endpoint, formatEndpoint, sleep } from "@rollcall/core";
import { RequestTimeout } from "@rollcall/core/adapter";
import type { Transport } from "../net/exchange.js";
import { decode, encodeQuery, type Question } from "../wire/message.js";
import { causedBy, combined, QueryError, socketError } from "./failures.js";
import { type Answer, type Reply, readReply } from "./reply.js";

interface AskServerOptions {
  readonly transport: Transport;
  readonly preferTcp: boolean;
  /** Whether to use EDNS (RFC 6891), which some servers do not support and some networks drop. */
  readonly edns: boolean;
  /** How a response has led to the queried name, such as "an alias of orders.example". Missing for the user's name. */
  readonly origin?: string;
  /** Aborts when the answer is no longer wanted. */
  readonly signal: AbortSignal;
}

/** Abort reason of a deadline that has passed. */
const TIME_OVER = Symbol("the time is over");

export interface Deadline {
  /** Aborts with {@link TIME_OVER}, or with the reason of the caller's signal. */
  readonly signal: AbortSignal;
  /** The whole time, in milliseconds. */
  readonly timeoutMs: number;
}

export interface AskOptions extends Omit<AskServerOptions, "signal" | "edns"> {
  readonly clock: Clock;
  /** In order of preference. A server that is silent while a later one responds moves to the end. */
  readonly servers: Endpoint[];
  /** Servers that answered only without EDNS. */
  readonly withoutEdns: Set<Endpoint>;
  /** How long to wait for an answer before the next server is queried as well. Doubles with each round. */
  readonly retransmitMs: number;
  readonly deadline: Deadline;
}

type Outcome = { readonly server: Endpoint; readonly edns: boolean } & (
  | { readonly answer: Answer }
  | { readonly failure: QueryError }
);
type Answered = Extract<Outcome, { readonly answer: Answer }>;

/**
 * Queries one server after the other, in rounds, until one answers, all have failed, or the deadline passes. A slow
 * server can still answer while others are queried. A server that failed is not queried again. From the second round
 * on, queries go without EDNS, because some networks drop it.
 *
 * A later server may be a public one, which knows no private name. So its negative response waits for the earlier servers,
 * for half of the timeout. The other half is for the remaining queries of the lookup.
 *
 * @throws QueryError naming the servers, or the signal's reason
 */
export async function ask(question: Question, options: AskOptions): Promise<Answer> {
  const { clock, servers, withoutEdns, retransmitMs, deadline } = options;
  const done = new AbortController();
  const signal = AbortSignal.any([deadline.signal, done.signal]);
  // A concurrent query may reorder the servers.
  const order = [...servers];
  const failures = new Map<Endpoint, QueryError>();
  const outcomes: Outcome[] = [];
  let wake = new AbortController();
  const start = async (server: Endpoint, edns: boolean) => {
    const outcome = await askServer(server, question, { ...options, edns, signal }).then(
      (answer) => ({ server, edns, answer }),
      (failure) => ({ server, edns, failure }),
    );
    outcomes.push(outcome);
    wake.abort();
  };
  const patientUntil = clock.now() + deadline.timeoutMs / 2;
  /** Replaces a response without records by that of a preferred server, if one arrives in time. */
  const preferred = async (found: Answered): Promise<Answered> => {
    while (found.answer.records.length === 0 && found.answer.alias === undefined) {
      const before = servers.slice(0, servers.indexOf(found.server)).filter((server) => !failures.has(server));
      const outcome = outcomes.shift();
      if (outcome === undefined) {
        if (before.length === 0 || signal.aborted || clock.now() >= patientUntil) break;
        wake = new AbortController();
        await sleep(clock, Math.min(retransmitMs, patientUntil - clock.now()), AbortSignal.any([signal, wake.signal]));
      } else if ("failure" in outcome) failures.set(outcome.server, outcome.failure);
      else if (before.includes(outcome.server)) return preferred(outcome);
    }
    return found;
  };
  try {
    for (let turn = 0; ; turn++) {
      const server = order[turn % order.length];
      if (server === undefined || failures.size === order.length) throw combined([...failures.values()]);
      if (failures.has(server)) continue;
      wake = new AbortController();
      void start(server, turn < order.length && !withoutEdns.has(server));
      const waitMs = retransmitMs * 2 ** Math.floor(turn / order.length);
      await sleep(clock, waitMs, AbortSignal.any([signal, wake.signal]));
      for (let next = outcomes.shift(); next !== undefined; next = outcomes.shift()) {
        if ("answer" in next) {
          const outcome = await preferred(next);
          if (!outcome.edns) withoutEdns.add(outcome.server);
          const silent = order.slice(0, order.indexOf(outcome.server)).filter((other) => !failures.has(other));
          servers.splice(0, servers.length, ...servers.filter((other) => !silent.includes(other)), ...silent);
          return outcome.answer;
        }
        failures.set(next.server, next.failure);
      }
      if (signal.aborted)
        throw signal.reason === TIME_OVER ? silence(question, order, failures, deadline) : signal.reason;
    }
  } finally {
    done.abort();
  }
}

/** The error for a passed deadline, with the silent servers and the errors of the others. */
function silence(
  { name, type }: Question,
  servers: readonly Endpoint[],
  failures: Map<Endpoint, QueryError>,
  { timeoutMs }: Deadline,
): QueryError {
  const silent = servers.filter((server) => !failures.has(server)).map(formatEndpoint);
  const what = `${silent.join(" and ")} did not respond to the query for ${type} of ${name} within ${timeoutMs} ms`;
  const advice = "check that the server runs, and that firewalls allow UDP and TCP";
  const others = [...failures.values()].map(({ message }) => `; ${message}`);
  return new QueryError("TIMED_OUT", `${what}; ${advice}${others.join("")}`, causedBy([...failures.values()]));
}

/** Runs `act` with a deadline. When `act` settles, its remaining work is aborted. */
export async function withDeadline<T>(
  timeoutMs: number,
  clock: Clock,
  signal: AbortSignal,
  act: (deadline: Deadline) => Promise<T>,
): Promise<T> {
  const timeout = new RequestTimeout({ clock, timeoutMs, signal, late: () => TIME_OVER });
  try {
    return await act({ signal: timeout.signal, timeoutMs });
  } finally {
    timeout.abort(undefined);
  }
}

/**
 * Queries one server by UDP. A truncated answer is repeated by TCP, and a query that the server rejects because of EDNS
 * without that. There is no time-out: the promise is pending until the server answers or the signal aborts.
 *
 * @throws QueryError, or the signal's reason
 */
async function askServer(server: Endpoint, question: Question, options: AskServerOptions): Promise<Answer> {
  let reply = await exchange(server, question, options);
  if (reply.kind === "noEdns") reply = await exchange(server, question, { ...options, edns: false });
  if (reply.kind === "answer") return reply;
  if (reply.kind === "failure" && reply.code === "FORBIDDEN" && options.origin !== undefined) {
    throw outsideZones(server, question, options.origin);
  }
  const [code, why] =
    reply.kind === "failure"
      ? [reply.code, reply.why]
      : (["INVALID_RESPONSE", reply.kind === "truncated" ? reply.why : "does not understand the query"] as const);
  const message = `${formatEndpoint(server)} ${why}, when queried for ${question.type} of ${question.name}`;
  throw new QueryError(code, message, { continuesSearch: reply.kind === "failure" && reply.continuesSearch });
}

/** The query for the first name was allowed. So a refusal of the name that it has led to is no matter of access. */
function outsideZones(server: Endpoint, { name }: Question, origin: string): QueryError {
  const what = `${formatEndpoint(server)} does not resolve ${name}, which is ${origin} outside the server's zones (REFUSED)`;
  const advice =
    "let the server forward such names (in Consul, set recursors), or set the option url to a recursive resolver";
  return new QueryError("MISCONFIGURED", `${what}; ${advice}`, { continuesSearch: false });
}

async function exchange(server: Endpoint, question: Question, options: AskServerOptions) {
  const { transport, preferTcp, edns, signal } = options;
  const ask = async (way: keyof Transport): Promise<Reply> => {
    // Each query has a new id, so that the last one does not help to forge an answer.
    const query = { id: randomInt(0x1_0000), question, edns };
    const accept = (bytes: Buffer) => {
      const message = decode(bytes);
      return message && readReply(message, query);
    };
    try {
      return await transport[way](server, encodeQuery(query), accept, signal);
    } catch (error) {
      throw signal.aborted ? signal.reason : socketError(server, error as Error);
    }
  };
  if (preferTcp) return ask("tcp");
  const reply = await ask("udp");
  return reply.kind === "truncated" ? ask("tcp") : reply;
}
