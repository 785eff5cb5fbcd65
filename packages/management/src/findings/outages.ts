import { enumerate } from "@rollcall/core/internal";
import type { Finding } from "./cluster-report.js";
import { including } from "./codes.js";
import { mechanismOf } from "./mechanisms.js";

/** The most harmful first. */
const SERVICES = ["members", "the store", "leases", "discovery"] as const;

export type Service = (typeof SERVICES)[number];

/** A finding that may be one of several with the same cause. */
export interface RelatedFinding extends Finding {
  /** The service that fails, and the name of its adapter. */
  readonly outage?: { readonly service: Service; readonly name: string };
  /** The sentence for it in the finding of that outage. Default: `what`. */
  readonly effect?: string;
  /** The outage of one of these would explain it. */
  readonly follows?: readonly Service[];
}

/** An outage becomes one finding, which lists its effects. One database often serves the store, leases and discovery. */
export function mergeOutages(found: readonly RelatedFinding[]): Finding[] {
  const rank = ({ outage }: RelatedFinding) => SERVICES.indexOf(outage?.service ?? "discovery");
  const outages = found.filter(({ outage }) => outage !== undefined).sort((one, other) => rank(one) - rank(other));
  const parts = new Map<RelatedFinding, RelatedFinding[]>();
  const merged = new Set<RelatedFinding>();
  for (const first of outages) {
    if (merged.has(first)) continue;
    const alike = outages.filter((each) => rank(each) > rank(first) && adapterOf(each) === adapterOf(first));
    const services = [first, ...alike].map(({ outage }) => outage?.service);
    const effects = found.filter(({ follows }) => follows?.some((each) => services.includes(each)));
    const own = [...alike, ...effects].filter((each) => !merged.has(each));
    parts.set(first, own);
    for (const each of own) merged.add(each);
  }
  return found.filter((each) => !merged.has(each)).map((each) => withParts(each, parts.get(each) ?? []));
}

/** The first serious one of the findings on members stands for their outage. */
export function ofMembers(findings: readonly Finding[]): RelatedFinding[] {
  const first =
    findings.find(({ severity }) => severity === "critical") ?? findings.find(({ severity }) => severity === "warning");
  return findings.map((each) => (each === first ? { ...each, outage: { service: "members", name: "members" } } : each));
}

function adapterOf({ outage }: RelatedFinding): string | undefined {
  return outage && mechanismOf(outage.name);
}

function withParts(
  { effect: _effect, follows: _follows, outage: _outage, ...finding }: RelatedFinding,
  parts: readonly RelatedFinding[],
): Finding {
  if (parts.length === 0) return finding;
  const services = [...new Set(parts.flatMap(({ outage }) => outage?.service ?? []))];
  const effects = parts.filter(({ outage }) => outage === undefined).map(({ effect, what }) => effect ?? what);
  // The outage would explain the effects, but they can have other causes.
  const meanwhile = effects.length > 0 && `At the same time: ${[...new Set(effects)].join(" ")}`;
  const more = [finding.more?.replace(/[^.…]$/u, "$&."), meanwhile].filter(Boolean).join(" ");
  return { ...finding, ...including(finding, parts), what: finding.what + failToo(services), more };
}

/** A sentence of its own, because the one before it can have any verb. */
function failToo(services: readonly Service[]): string {
  if (services.length === 0) return "";
  const subject = enumerate(services).replace(/^./, (letter) => letter.toUpperCase());
  return ` ${subject} ${services.join() === "discovery" ? "fails" : "fail"} too.`;
}
