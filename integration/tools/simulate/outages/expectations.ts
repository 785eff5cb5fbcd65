import { SLOW_MS } from "./faults.ts";
import type { Fault, OutagePlan } from "./outage-plan.ts";
import { BOUND_MS } from "./rules.ts";

/** What the guarantees promise for a scenario. */
export interface Expectations {
  /** The nodes whose processes must not end by themselves. */
  readonly staying: readonly number[];
  /** The nodes that no fault touches, and those that only leave. Empty if the database has one. */
  readonly untouched: readonly number[];
  /** When all keys have to respond, after the first fault began. */
  readonly backAfterMs: number;
}

const SEPARATES = /partition|cut off|isolated|stalls|sidecar|blackout/;
const ENDS = /crash|killed|leaves|machines|lost/;
/** So many requests for the record and a fence follow each other between a fault and the next owner. */
const REQUESTS = 10;

export function expectations(plan: OutagePlan): Expectations {
  const { faults, size } = plan;
  // The guarantees give no times for so many faults. The cluster only has to be safe, and to recover in the end.
  if (faults.length > 2)
    return { staying: [], untouched: [], backAfterMs: Math.max(...faults.map(endOf)) + BOUND_MS.byLease };
  const all = Array.from({ length: size }, (_, number) => number);
  const of = (kinds: RegExp) => faults.filter(({ kind }) => kinds.test(kind));
  const has = (kinds: RegExp) => of(kinds).length > 0;
  const outside = (some: readonly Fault[]) => all.filter((number) => !some.some(({ nodes }) => nodes.includes(number)));

  // Two short separations in a row count as a long one.
  const separations = of(SEPARATES);
  const isLong = Math.max(...separations.map(endOf)) - (separations[0]?.afterMs ?? 0) > BOUND_MS.tolerated;
  const untouched = outside(faults);
  // A side that lacks the registry, or stands still, cannot win.
  const rivals = size - outside(of(/partition|sidecar|blackout/)).length;
  const wins = untouched.length > rivals;
  const isByLease = has(/without the record/) && faults.length > 1;
  const staying = isByLease ? [] : !isLong ? outside(of(ENDS)) : wins ? untouched : [];

  // Without a survivor, a successor needs its predecessor in the record, and a response or a refusal from most addresses.
  const hasNoSurvivor = outside(of(/crash|killed|leaves|machines|lost|stalls|cut off|isolated|lacks/)).length === 0;
  const isReplaced =
    hasNoSurvivor && faults.length > 1 && (has(/restored|machines|lost|lacks|filtered/) || has(SEPARATES));
  const times = faults.map((fault) => backAfter(fault, plan, wins));
  const overAt = Math.max(...faults.map(endOf));
  const slowMs = has(/slow|loses/) ? REQUESTS * SLOW_MS : 0;
  return {
    staying,
    untouched:
      wins && !has(/the database (stops|falls)|loses|without the record/)
        ? outside(faults.filter(({ kind }) => kind !== "a node leaves"))
        : [],
    backAfterMs: isByLease
      ? overAt + BOUND_MS.byLease
      : (isReplaced ? overAt + BOUND_MS.replacedLate : Math.max(...times)) + slowMs,
  };
}

function backAfter(fault: Fault, { faults, restartMs, size, withoutRegistry }: OutagePlan, wins: boolean): number {
  const { afterMs, kind, lastsMs } = fault;
  // Nodes that end meanwhile can leave the silent ones as the majority.
  const nodesOf = (kinds: RegExp) => faults.flatMap((each) => (kinds.test(each.kind) ? each.nodes : []));
  const silent = new Set(nodesOf(/machines|cut off|isolated/));
  const isMostSilent = silent.size > size - new Set([...silent, ...nodesOf(ENDS)]).size;
  const silentMs = isMostSilent ? BOUND_MS.mostSilent : BOUND_MS.silent;
  const isDuring = (other: Fault) =>
    other.afterMs < afterMs + BOUND_MS.killed && afterMs < endOf(other) + BOUND_MS.recovered;
  if (ENDS.test(kind) && faults.some((other) => SEPARATES.test(other.kind) && isDuring(other)))
    return afterMs + silentMs;
  if (/lost/.test(kind)) return afterMs + (withoutRegistry === "suspend" ? BOUND_MS.replaced : BOUND_MS.replacedLate);
  if (/isolated/.test(kind) && size === 1) return afterMs + BOUND_MS.replaced;
  if (/all crash|most crash/.test(kind)) return afterMs + restartMs + BOUND_MS.restarted;
  if (/crashes|killed|leaves/.test(kind)) return afterMs + (faults.length > 1 ? BOUND_MS.restarted : BOUND_MS.killed);
  if (/machines/.test(kind)) return afterMs + silentMs;
  if (/lacks/.test(kind)) return afterMs + Math.min(BOUND_MS.storeless, lastsMs + BOUND_MS.silent);
  if (/stops|falls silent/.test(kind)) return endOf(fault) + BOUND_MS.recovered * (isMostSilent ? 2 : 1);
  if (!SEPARATES.test(kind)) return afterMs;
  const isClean = wins && kind !== "one-way partition" && lastsMs > BOUND_MS.silent;
  if (isClean) return afterMs + silentMs;
  return endOf(fault) + (lastsMs > BOUND_MS.tolerated ? silentMs : BOUND_MS.recovered);
}

export function endOf({ afterMs, lastsMs }: Fault): number {
  return afterMs + lastsMs;
}
