import type { DiscoveryExplanation, EndpointExplanation, JoinSituation } from "./join-explanation.js";

export interface SituationInput {
  readonly phase: "new" | "running" | "stopped";
  readonly members: number;
  readonly discovery: DiscoveryExplanation | undefined;
  readonly endpoints: readonly EndpointExplanation[];
}

/** Explains in a sentence why this node has no other members. */
export function explainSituation(input: SituationInput): { code: JoinSituation; message: string } {
  const { phase, members, discovery, endpoints } = input;
  const is = (code: JoinSituation, message: string) => ({ code, message: message + staleness(discovery) });
  if (phase === "new") return { code: "NOT_STARTED", message: "The join scheduler has not been started." };
  if (phase === "stopped") return { code: "STOPPED", message: "The join scheduler has been stopped." };
  if (members > 1) return is("JOINED", `This node is in a cluster of ${members} members.`);

  const others = endpoints.filter((endpoint) => endpoint.state !== "self");
  if (others.length === 0) return explainNoCandidates(discovery, endpoints.length > 0, is);

  const tried = others.filter((endpoint) => endpoint.lastCode !== undefined);
  const counts = `${tried.length} of ${others.length} ${others.length === 1 ? "endpoint" : "endpoints"}`;
  const rejected = tried.filter((endpoint) => endpoint.lastAnswered);
  if (rejected.length > 0)
    return is("REJECTED", `${counts} failed; ${tally(rejected)} rejected this node: ${sample(rejected)}`);
  if (tried.length > 0) return is("UNREACHABLE", `${counts} failed without a response: ${sample(tried)}`);
  return is("TRYING", `Trying ${others.length} ${others.length === 1 ? "endpoint" : "endpoints"} for the first time.`);
}

function explainNoCandidates(
  discovery: DiscoveryExplanation | undefined,
  selfListed: boolean,
  is: (code: JoinSituation, message: string) => { code: JoinSituation; message: string },
) {
  if (discovery === undefined) {
    return is(
      "NO_DISCOVERY",
      "There is no discovery, and join() has not been called. Set settings.discovery, or call cluster.join(address).",
    );
  }
  if (selfListed) return is("ONLY_SELF_LISTED", `${discovery.name} lists only this node.`);
  if (discovery.listed !== undefined) return is("NOTHING_LISTED", `${discovery.name} lists no endpoints.`);
  if (discovery.lastError === undefined)
    return is("DISCOVERY_PENDING", `Waiting for the first listing of ${discovery.name}.`);
  const message = `Nothing has been listed yet, because the discovery fails: ${describe(discovery.lastError)}.`;
  return { code: "DISCOVERY_FAILING" as const, message };
}

/** The last listing stays in force after the discovery fails, so it can be old. */
function staleness(discovery: DiscoveryExplanation | undefined): string {
  if (discovery?.state !== "retrying" || discovery.lastError === undefined) return "";
  const { lastError, listingAgeMs } = discovery;
  if (listingAgeMs === undefined)
    return ` Nothing has been listed, because the discovery fails: ${describe(lastError)}.`;
  const seconds = Math.round(listingAgeMs / 1000);
  return ` The listing is ${seconds} s old, because the discovery fails: ${describe(lastError)}.`;
}

/** The message already begins with the name of the discovery. */
function describe(error: { readonly code: string; readonly message: string }): string {
  return `${error.message} (${error.code})`;
}

function tally(endpoints: readonly EndpointExplanation[]): string {
  return endpoints.length === 1 ? "one" : String(endpoints.length);
}

function sample(endpoints: readonly EndpointExplanation[]): string {
  const codes = new Map<string, EndpointExplanation>();
  for (const endpoint of endpoints)
    if (!codes.has(endpoint.lastCode ?? "")) codes.set(endpoint.lastCode ?? "", endpoint);
  const shown = [...codes.values()].slice(0, 3);
  return `${shown.map((e) => `${e.endpoint} ${e.lastCode} (${e.lastReason})`).join("; ")}.`;
}
