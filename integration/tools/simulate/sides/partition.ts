import type { ClusterSystem } from "@rollcall/cluster";
import { between, pick } from "../misbehaving/plan.ts";
import type { OwnersProgram } from "./owners-program.ts";
import { SIDE_RULES } from "./rules.ts";
import type { Fault } from "./sides-plan.ts";
import { hostOf, isUp, type SupervisedWorld } from "./supervised-world.ts";

type Partition = Extract<Fault, { kind: "partition" }>;

/** After a partition this long, the losing side is down, even if it had to wait for the lease. In milliseconds. */
const DECIDED_MS = 45_000;

/** Splits the network, and heals it. @returns the processes that have to outlive that */
export async function partition(
  world: SupervisedWorld,
  program: OwnersProgram,
  { lastsMs, sides, twist }: Partition,
): Promise<ClusterSystem[]> {
  const { cluster, plan } = world;
  const { clock, leases, network, random } = cluster;
  const [larger = [], smaller = []] = [sides[0], sides.at(-1)];
  const dead = twist === "a node has died shortly before" ? Math.max(...larger) : undefined;
  if (dead !== undefined) {
    world.end(dead, pick(random, ["kill", "power-off"] as const));
    await clock.advance(between(random, 0, 25_000));
  }
  const before = new Map(world.nodes);
  const spared = new Set(larger.filter((number) => number !== dead));
  const joins = [plan.size, plan.size + 1];
  const groups = sides.map((side, at) => [...side, ...(at === 0 ? [joins[0]] : side === smaller ? [joins[1]] : [])]);
  world.tell(`partition ${sides.map((side) => side.map(hostOf).join(" ")).join(" / ")}`.slice(0, 400));
  network.partition(...groups.map((group) => (group as number[]).map(hostOf)));
  const largerHosts = (groups[0] as number[]).map(hostOf);
  const smallerHosts = (groups.at(-1) as number[]).map(hostOf);
  const meanwhile = (act: () => void, atMostMs = lastsMs) => clock.schedule(between(random, 0, atMostMs), act);

  if (twist === "a node of the larger side restarts" || twist === "the oldest node of the larger side dies") {
    const isOldest = twist === "the oldest node of the larger side dies";
    const victim = isOldest ? Math.min(...larger) : pick(random, larger);
    spared.delete(victim);
    if (isOldest)
      meanwhile(() => world.end(victim, pick(random, ["kill", "power-off"] as const)), Math.min(lastsMs, 15_000));
    else meanwhile(() => world.crash(victim));
  } else if (twist === "a node of the smaller side restarts") meanwhile(() => world.crash(pick(random, smaller)));
  else if (twist === "nodes join on both sides") {
    for (const number of joins) meanwhile(() => void world.start(number));
    if (plan.strategy === "leaseMajority" && random() < 0.5) leases.cutOff(smallerHosts);
  } else if (twist === "the smaller side is paused") {
    const pauseMs = between(random, 0.3, 1.2) * lastsMs;
    for (const number of smaller) program.pause(world.node(number), pauseMs);
  } else if (twist === "the larger side cannot reach the registry") leases.cutOff(largerHosts);
  else if (twist === "the smaller side cannot reach the registry") leases.cutOff(smallerHosts);
  else if (twist === "the larger side loses the registry after its decision") {
    leases.cutOff(smaller.map(hostOf));
    clock.schedule(Math.min(lastsMs, between(random, 3_000, 14_000)), () => leases.cutOff(largerHosts));
  }

  await clock.advance(lastsMs);
  const upSides = sides.filter((side) => side.some((number) => before.has(number) && isUpAndRuns(before.get(number))));
  function isUpAndRuns(system: ClusterSystem | undefined): boolean {
    return system !== undefined && cluster.isRunning(system) && isUp(system);
  }
  if (plan.strategy !== "timeoutDowning" && lastsMs > DECIDED_MS && upSides.length > 1 && !/paused/.test(twist)) {
    world.violate(SIDE_RULES.oneSide, `${upSides.length} sides are still up`);
  }
  world.tell("the network heals");
  network.heal();
  leases.recover();
  return isSureToStay(world, { kind: "partition", lastsMs, sides, twist }, spared.size)
    ? [...spared].map((number) => before.get(number) as ClusterSystem)
    : [];
}

/** Whether the strategy has to keep the first side. @param staying the number of its nodes that have no fault */
function isSureToStay({ plan }: SupervisedWorld, { sides, twist }: Partition, staying: number): boolean {
  if (/larger side.*registry/.test(twist)) return false;
  if (plan.strategy === "keepOldest") return twist === "nothing else" && sides[0]?.includes(0) === true && staying > 1;
  // The smaller side may grow by one.
  return 2 * staying > plan.size + Number(/join/.test(twist) && plan.strategy === "timeoutDowning");
}
