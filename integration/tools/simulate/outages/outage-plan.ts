import { seededRandom } from "@rollcall/testkit";
import { between, pick } from "../misbehaving/plan.ts";
import type { WorldPlan } from "../sides/supervised-world.ts";
import { BOUND_MS } from "./rules.ts";

/** The least size of the cluster for each fault. */
const LEAST_SIZES = {
  "all crash": 1,
  "the database stops": 1,
  "the database falls silent": 1,
  "the database is slow": 1,
  "the registry loses responses": 1,
  "a node joins": 1,
  "a node without the record visits": 1,
  "the record is restored": 1,
  "all are lost and replaced": 1,
  "the oldest is isolated and replaced": 1,
  "a filtered process starts": 1,
  "a node crashes": 2,
  "a node is killed": 2,
  "a node leaves": 2,
  "machines fall silent": 2,
  "a node stalls": 2,
  "a sidecar restarts": 2,
  blackout: 2,
  partition: 2,
  "one-way partition": 2,
  "nodes are cut off from all": 2,
  "most crash": 3,
  "the oldest lacks the database": 3,
} as const;

export type FaultKind = keyof typeof LEAST_SIZES;

export interface Fault {
  readonly kind: FaultKind;
  /** When it begins, after the first one. */
  readonly afterMs: number;
  readonly lastsMs: number;
  /** The numbers of the nodes that it strikes. Node 0 is the oldest. */
  readonly nodes: readonly number[];
}

export interface OutagePlan extends WorldPlan {
  readonly about: string;
  readonly faults: readonly Fault[];
  readonly withoutRegistry: "suspend" | "continue";
}

/** Pairs that break a documented condition of the guarantees. */
const UNCOVERED: readonly (readonly [RegExp, RegExp])[] = [
  // A node that refuses connections and cannot object counts as ended.
  [/sidecar/, /stalls|cut off|isolated|lacks|loses|without the record|restored/],
  // The registry keeps its data.
  [/restored/, /partition|blackout|cut off|isolated|filtered|stalls/],
];

/**
 * Sizes are spread evenly on a logarithmic scale, because large clusters take far longer.
 *
 * @param count the number of faults. Default: one or two
 */
export function makeOutagePlan(seed: number, [least, most]: readonly [number, number], count = 0): OutagePlan {
  const random = seededRandom(`${seed} outages`);
  const size = Math.min(most, Math.floor(least * ((most + 1) / least) ** random()));
  const kinds = (Object.keys(LEAST_SIZES) as FaultKind[]).filter((kind) => LEAST_SIZES[kind] <= size);
  // One of the hosts outlives both faults.
  const spared = Math.floor(random() * Math.min(size, 3));
  const make = (kind: FaultKind, afterMs: number): Fault => {
    const isShort = random() < 0.4 || /sidecar|blackout/.test(kind);
    const lastsMs = isShort
      ? Math.min(between(random, 500, 11_000), BOUND_MS.tolerated)
      : between(random, 8_000, random() < 0.5 ? 12_000 : 45_000);
    return {
      kind,
      afterMs: Math.round(afterMs),
      lastsMs: Math.round(lastsMs),
      nodes: victims(random, kind, size, spared),
    };
  };
  const first = make(pick(random, kinds), 0);
  const faults = [first];
  const goTogether = (kind: FaultKind, other: FaultKind) =>
    !(/database|registry/.test(kind) && /database|registry/.test(other)) &&
    !UNCOVERED.some(([a, b]) => (a.test(kind) && b.test(other)) || (b.test(kind) && a.test(other)));
  const fits = (kind: FaultKind) => faults.every((other) => goTogether(kind, other.kind));
  for (let left = count > 0 ? count - 1 : Number(random() >= 0.2); left > 0; left--) {
    const afterMs = between(random, 0, pick(random, [1_000, 12_000, 12_000, 40_000]));
    // A deployment goes on while a machine is silent.
    const isDeployed = faults.length === 1 && /machines|cut off/.test(first.kind) && random() < 0.25;
    faults.push(make(isDeployed ? "a node leaves" : pick(random, kinds.filter(fits)), afterMs));
  }
  const restartMs = pick(random, [100, 1_000, 5_000]);
  // Nodes that go on may run twice if all of them are cut off and replaced. One fault does that only to a single node.
  const goesOn = size > 1 && faults.length === 1 && random() < 0.5;
  const about = `${size} nodes${goesOn ? " that go on without the registry" : ""}; ${faults.map(describe).join("; ")}`;
  return {
    seed,
    about,
    size,
    strategy: "backend",
    listed: undefined,
    restartMs,
    faults,
    withoutRegistry: goesOn ? "continue" : "suspend",
  };
}

function victims(random: () => number, kind: FaultKind, size: number, spared: number): number[] {
  const all = Array.from({ length: size }, (_, number) => number);
  const others = all.filter((number) => number !== spared);
  const keyed = others.map((number) => [random(), number] as const).sort(([a], [b]) => a - b);
  const order = random() < 0.5 ? others : keyed.map(([, number]) => number);
  const half = Math.floor(size / 2);
  if (/^all /.test(kind) || kind === "blackout") return all;
  if (kind === "most crash") return order.slice(0, half + 1);
  if (/the oldest/.test(kind)) return [0];
  if (/partition/.test(kind)) return order.slice(0, pick(random, [1, Math.ceil(size / 5), half]));
  if (/machines|cut off/.test(kind)) return order.slice(0, pick(random, [1, 1, Math.ceil(size / 3), half, half + 1]));
  return LEAST_SIZES[kind] === 1 ? [] : order.slice(0, 1);
}

function describe({ afterMs, kind, lastsMs, nodes }: Fault): string {
  const which = nodes.length === 0 ? "" : ` [${nodes.length > 4 ? `${nodes.length} nodes` : nodes.join(" ")}]`;
  return `${kind}${which} at ${afterMs}${/crash|killed|leaves|joins|restored|lost/.test(kind) ? "" : ` for ${lastsMs}`} ms`;
}
