import { seededRandom } from "@rollcall/testkit";
import { between, pick } from "../misbehaving/plan.ts";

export type SidesStrategy = "timeoutDowning" | "keepMajority" | "staticQuorum" | "keepOldest" | "leaseMajority";

/** What else happens during a partition. */
export type Twist =
  | "nothing else"
  | "a node of the larger side restarts"
  | "a node of the smaller side restarts"
  | "nodes join on both sides"
  | "the smaller side is paused"
  | "the smaller side cannot reach the registry"
  | "the larger side cannot reach the registry"
  | "the larger side loses the registry after its decision"
  | "the oldest node of the larger side dies"
  | "a node has died shortly before";

export type Fault =
  | {
      readonly kind: "partition";
      /** The numbers of the nodes on each side, the largest side first. Node 0 is the oldest and runs the singleton. */
      readonly sides: readonly (readonly number[])[];
      readonly lastsMs: number;
      readonly twist: Twist;
    }
  | { readonly kind: "kill" | "power-off"; readonly node: number }
  | { readonly kind: "dead leader, restarting replacement" | "bad new node" | "decider dies" | "ring" };

export interface SidesPlan {
  readonly seed: number;
  readonly about: string;
  readonly size: number;
  readonly strategy: SidesStrategy;
  /** The nodes that a static list names. Undefined: a registry lists all that run. */
  readonly listed: readonly number[] | undefined;
  /** The pause of the supervisor before it restarts a node that has ended. */
  readonly restartMs: number;
  readonly fault: Fault;
}

const STRATEGIES: readonly SidesStrategy[] = [
  "leaseMajority",
  "leaseMajority",
  "leaseMajority",
  "timeoutDowning",
  "timeoutDowning",
  "timeoutDowning",
  "keepMajority",
  "keepMajority",
  "staticQuorum",
  "keepOldest",
];
const ANY_TWIST: readonly Twist[] = [
  "nothing else",
  "nothing else",
  "nothing else",
  "a node of the larger side restarts",
  "a node of the smaller side restarts",
  "nodes join on both sides",
  "the smaller side is paused",
  "a node has died shortly before",
];
const LEASE_TWISTS: readonly Twist[] = [
  "the smaller side cannot reach the registry",
  "the smaller side cannot reach the registry",
  "the smaller side cannot reach the registry",
  "the larger side cannot reach the registry",
  "the larger side loses the registry after its decision",
  "the oldest node of the larger side dies",
];
/** A registry tells each node of each other one, which takes the time of the size cubed. */
const LARGEST_REGISTRY = 200;
/** Beyond it, most members of a ring are unreachable, which is a partition. */
const LARGEST_RING = 8;

/** Sizes are spread evenly on a logarithmic scale, because large clusters take far longer. */
export function makeSidesPlan(seed: number, [least, most]: readonly [number, number]): SidesPlan {
  const random = seededRandom(`${seed} sides`);
  const size = Math.min(most, Math.floor(least * ((most + 1) / least) ** random()));
  const strategy = pick(random, STRATEGIES);
  const numbers = Array.from({ length: size }, (_, number) => number);
  const listed = random() < 0.4 || size > LARGEST_REGISTRY ? numbers.slice(0, 3) : undefined;
  const restartMs = pick(random, [100, 1_000, 5_000]);
  const fault = chooseFault(random, numbers, strategy);
  const list = listed === undefined ? "" : `, ${listed.length} listed`;
  const about = `${size} nodes${list}, ${strategy}; ${describe(fault)}`;
  return { seed, about, size, strategy, listed, restartMs, fault };
}

function chooseFault(random: () => number, numbers: readonly number[], strategy: SidesStrategy): Fault {
  const size = numbers.length;
  const choice = random();
  if (size >= 3 && choice < 0.15) {
    return { kind: pick(random, ["kill", "power-off"] as const), node: random() < 0.5 ? 0 : pick(random, numbers) };
  }
  if (size >= 3 && choice < 0.19) return { kind: "dead leader, restarting replacement" };
  if (size >= 3 && choice < 0.23) return { kind: "bad new node" };
  if (size >= 4 && size <= LARGEST_RING && choice < 0.3) return { kind: "ring" };
  if (size >= 4 && strategy === "leaseMajority" && choice > 0.92) return { kind: "decider dies" };
  const shuffled = numbers.map((number) => [random(), number] as const).sort(([a], [b]) => a - b);
  // Mostly, the smaller side has the singleton, and with it the oldest and the listed nodes.
  const order = random() < 0.5 ? numbers : shuffled.map(([, number]) => number);
  const half = Math.floor(size / 2);
  const few = Math.min(half, pick(random, [1, 1, 2, 3, Math.ceil(size / 5), Math.ceil(size / 2) - 1 || 1, half]));
  const third = size - few >= 2 * few + 1 && random() < 0.15 ? [order.slice(few, 2 * few)] : [];
  const sides = [order.slice(few * (1 + third.length)), ...third, order.slice(0, few)];
  const lastsMs = Math.round(random() < 0.6 ? between(random, 500, 16_000) : between(random, 16_000, 70_000));
  const twist = pick(random, strategy === "leaseMajority" ? [...ANY_TWIST, ...LEASE_TWISTS] : ANY_TWIST);
  // A paused winner loses the lease of the formation, and the restarted losers then form a cluster, as documented.
  const isUnfit = strategy === "keepOldest" && twist === "the smaller side is paused" && !sides[0]?.includes(0);
  const isPlain = isUnfit || (size < 4 && /dies|died/.test(twist));
  return { kind: "partition", sides, lastsMs, twist: isPlain ? "nothing else" : twist };
}

function describe(fault: Fault): string {
  if (fault.kind !== "partition") return "node" in fault ? `${fault.kind} of node ${fault.node}` : fault.kind;
  return `partition ${fault.sides.map(({ length }) => length).join("/")} for ${fault.lastsMs} ms, ${fault.twist}`;
}
