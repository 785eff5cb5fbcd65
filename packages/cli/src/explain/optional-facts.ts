import type { ClusterExplanation } from "@rollcall/cluster";
import { count, excerpt, seconds } from "@rollcall/core/internal";
import { columns } from "../terminal/text.js";

type Fact = [label: string, value: string, list?: string[]];
type Tls = NonNullable<ClusterExplanation["tls"]>;
type Actors = NonNullable<ClusterExplanation["actors"]>;
type Singleton = Actors["singletons"][number];

/** Lines for the address, the backend, actors and TLS, if the node reports them. */
export function optionalFacts(
  { address, actors, backend, tls }: ClusterExplanation,
  called: (address: string) => string,
  addressOf: (node: string) => string,
): Fact[] {
  const facts: Fact[] = [];
  if (address !== undefined) {
    const { advertised, listensOn, because, unanswered, lost, shared } = address;
    const rows = unanswered.map(({ node, dialledBy, reason, usedInstead }) => [
      `${addressOf(node)} does not respond to ${called(addressOf(dialledBy))}`,
      usedInstead === undefined ? reason : `${reason} Using ${usedInstead} instead.`,
    ]);
    const listens = listensOn === advertised ? "" : `; listens on ${listensOn}`;
    const problems = [lost ?? [], shared ? `${shared.code}: ${shared.message}` : [], columns(rows)].flat();
    facts.push(["address", `${advertised}, because ${because}${listens}`, problems]);
  }
  if (backend?.failingForMs !== undefined) {
    facts.push(["backend", `${excerpt(backend.name)}; it has not responded for ${seconds(backend.failingForMs)}`]);
  } else if (backend?.roundTripMs !== undefined) {
    const age = backend.measuredAgoMs === undefined ? "" : `, as measured ${seconds(backend.measuredAgoMs)} ago`;
    facts.push(["backend", `${excerpt(backend.name)}; a round trip takes ${backend.roundTripMs.toFixed(1)} ms${age}`]);
  }
  if (actors !== undefined) {
    const singletons = actors.singletons.map((singleton) => singletonRow(singleton, (node) => called(addressOf(node))));
    facts.push(["actors", actorsState(actors), columns(singletons)]);
  }
  if (tls !== undefined) facts.push(["tls", tlsState(tls), columns(tls.failures.map(failureRow))]);
  return facts;
}

function actorsState({ running, callsInFlight, deadLetters, undecodable, receptionist }: Actors): string {
  return [
    `${running.toLocaleString("en")} running`,
    `${count(callsInFlight, "call")} in flight`,
    ...(receptionist === undefined ? [] : [`${count(receptionist.registered.known, "registration")} known`]),
    ...(deadLetters > 0 ? [count(deadLetters, "dead letter")] : []),
    ...(undecodable > 0 ? [count(undecodable, "undecodable message")] : []),
  ].join(", ");
}

/** The node that hosts a singleton, or what this node waits for before it can host it. */
function singletonRow({ name, instanceOn, waitingCalls, host }: Singleton, called: (node: string) => string): string[] {
  const details = [
    ...(host === undefined || host.phase === "idle" ? [] : [`${host.phase} here`]),
    ...(host !== undefined && host.waitingFor.length > 0
      ? [`waits for ${host.waitingFor.map(called).join(", ")}`]
      : []),
    ...(waitingCalls > 0 ? [`${count(waitingCalls, "call")} waiting`] : []),
  ];
  const place = instanceOn === undefined ? "no known instance" : `on ${called(instanceOn)}`;
  return [`singleton ${name}`, place, details.join("; ")];
}

function tlsState({ certificate, mutual, minVersion, reloadError, connections }: Tls): string {
  const { subject, expires } = certificate;
  return [
    `${mutual ? "mutual" : "one-way"}, ${minVersion} or later`,
    `certificate of ${subject} until ${expires}`,
    ...(connections.older > 0 ? [`${count(connections.older, "connection")} from before the latest reload`] : []),
    ...(reloadError === undefined ? [] : [`last reload failed: ${reloadError.message} (${reloadError.code})`]),
  ].join(", ");
}

/** Failed handshakes with one address. */
function failureRow({ address, count: times, code, message, agoMs }: Tls["failures"][number]): string[] {
  return [address, count(times, "failure"), `last one ${seconds(agoMs)} ago`, `${code}: ${message}`];
}
