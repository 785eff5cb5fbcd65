import type { ClusterSystem } from "@rollcall/cluster";
import type { Report, Task } from "../lib/protocol.ts";
import { type Played, report } from "../misbehaving/run-misbehaving.ts";
import { OwnersProgram } from "./owners-program.ts";
import { partition } from "./partition.ts";
import { SIDE_RULES } from "./rules.ts";
import { makeSidesPlan, type SidesPlan } from "./sides-plan.ts";
import { hostOf, isUp, SupervisedWorld } from "./supervised-world.ts";

/** How long a cluster may take to form, and to be one again after the last fault, in milliseconds. */
const UNITED_MS = 150_000;
/** How long that has to last, so that late verdicts show. */
const REST_MS = 15_000;
/** The documented times until a dead member is down and its singleton runs again. */
const KILLED_MS = 1_300;
const SILENT_MS = { timeoutDowning: 12_000, leaseMajority: 12_000 };
const COUNTED_MS = 15_000;
/** The claim, and the requests to the registry for a fence. */
const HANDOVER_MS = 400;
/** Broken links are resolved 20 s after a probe has found them, and the strategy may have to decide after that. */
const LINKS_MS = 45_000;

/** Runs one fault on a supervised cluster of any size, and reports each rule that it violates. */
export function runSides(task: Task, onTrace?: (line: string) => void): Promise<Report> {
  return report(task, (tell) => play(makeSidesPlan(task.seed, task.nodes), tell), onTrace);
}

async function play(plan: SidesPlan, onTrace?: (line: string) => void): Promise<Played> {
  const world = new SupervisedWorld(plan, onTrace);
  const program = new OwnersProgram(world);
  const { clock, random } = world.cluster;
  world.onStart = (system, number) => program.start(system, number);
  const isWhole = () => world.isUnited && program.singletonHosts.length === 1;
  const everyMs = plan.size > 20 ? 1_000 : 100;
  for (let number = 0; number < plan.size; number++) {
    await world.start(number);
    // So that node 0 is the oldest.
    if (number < 2) await clock.advance(300);
    else if (plan.size > 200 && number % 20 === 0) await clock.advance(500);
  }
  if ((await world.until(isWhole, UNITED_MS, everyMs)) === undefined) {
    world.violate(SIDE_RULES.oneCluster, "no cluster has formed");
  } else {
    await clock.advance(8_000 + 1_000 * random());
    const staying = await strike(world, program, plan);
    let restsMs = 0;
    const hasRested = () => {
      restsMs = isWhole() ? restsMs + everyMs : 0;
      return restsMs > REST_MS;
    };
    // A node that is alone waits for a second one.
    if ((await world.until(hasRested, UNITED_MS, everyMs)) === undefined && world.nodes.size > 1) {
      const views = new Set(
        world.running.map(({ cluster }) => `${cluster.situation.code} of ${cluster.membership.size}`),
      );
      world.violate(
        SIDE_RULES.oneCluster,
        `nodes are ${[...views].join(", ")}, with ${program.singletonHosts.length} singletons`,
      );
    }
    const lost = staying.filter((system) => !world.cluster.isRunning(system) || !isUp(system));
    if (lost.length > 0) {
      world.violate(
        SIDE_RULES.largerStays,
        `${lost.length} of ${staying.length} are down, such as ${lost[0]?.cluster.self}`,
      );
    }
  }
  return { frames: world.frames, plan, now: world.now, violations: world.violations };
}

/** Plays the fault to its end. @returns the processes that have to outlive it */
async function strike(world: SupervisedWorld, program: OwnersProgram, { fault }: SidesPlan): Promise<ClusterSystem[]> {
  if (fault.kind === "partition") return await partition(world, program, fault);
  if (fault.kind === "ring") return await ring(world);
  const before = world.running;
  if (fault.kind === "bad new node") await badNewNode(world);
  else if (fault.kind === "decider dies") await deciderDies(world);
  else if ("node" in fault) await death(world, program, fault.node, fault.kind);
  else await restartingReplacement(world, program);
  const supervised = new Set(world.nodes.values());
  return before.filter((system) => supervised.has(system));
}

async function death(world: SupervisedWorld, program: OwnersProgram, number: number, how: "kill" | "power-off") {
  const { strategy } = world.plan;
  const { id } = world.node(number).cluster.self;
  const isCounted = strategy !== "timeoutDowning" && strategy !== "leaseMajority";
  const limitMs = isCounted ? COUNTED_MS : how === "kill" ? KILLED_MS : SILENT_MS[strategy];
  world.end(number, how);
  const hasDowned = ({ cluster }: ClusterSystem) => (cluster.membership.get(id)?.status ?? "down") === "down";
  const downMs = await world.until(() => world.running.some(hasDowned), limitMs, 10);
  const leftMs = limitMs + HANDOVER_MS - (downMs ?? limitMs);
  const runsMs = await world.until(() => program.singletonHosts.length > 0, leftMs, 10);
  world.tell(`down after ${downMs} ms, the singleton runs ${runsMs} ms later`);
  if (downMs === undefined || runsMs === undefined) {
    world.violate(
      SIDE_RULES.inTime,
      `${downMs === undefined ? "it is not down" : "no singleton runs"} after ${limitMs} ms`,
    );
  }
}

/** The replacement has a new address, and its program exits unless it is up within 5 s. */
async function restartingReplacement(world: SupervisedWorld, program: OwnersProgram): Promise<void> {
  const { cluster, plan } = world;
  const { onStart } = world;
  world.onStart = (system, number) => {
    onStart(system, number);
    cluster.clockOf(system).schedule(5_000, () => isUp(system) || world.crash(number));
  };
  world.end(0, "kill");
  await cluster.clock.advance(1_000);
  await world.start(plan.size);
  if ((await world.until(() => program.singletonHosts.length > 0, COUNTED_MS)) === undefined) {
    world.violate(SIDE_RULES.joinsInTime, `no singleton runs ${COUNTED_MS} ms after the leader was killed`);
  }
  world.onStart = onStart;
}

async function badNewNode(world: SupervisedWorld): Promise<void> {
  const { cluster, plan } = world;
  const heal = cluster.network.cut([hostOf(0)], [hostOf(plan.size)]);
  await world.start(plan.size);
  await cluster.clock.advance(20_000 * cluster.random());
  const healthy = await world.start(plan.size + 1);
  if ((await world.until(() => isUp(healthy), 2_000)) === undefined) {
    world.violate(SIDE_RULES.joinsInTime, "a healthy new node is not up after 2000 ms");
  }
  await cluster.clock.advance(20_000);
  heal();
}

async function deciderDies(world: SupervisedWorld): Promise<void> {
  const { cluster, plan } = world;
  const { system } = world.node(0).cluster.self;
  world.end(plan.size - 1, "power-off");
  await world.until(() => cluster.leases.store.ownerOf(`${system}/$majority`) !== undefined, 20_000, 10);
  world.end(0, cluster.random() < 0.5 ? "kill" : "power-off");
}

async function ring(world: SupervisedWorld): Promise<ClusterSystem[]> {
  const { network } = world.cluster;
  const { size } = world.plan;
  const before = world.running;
  for (let a = 0; a < size; a++) {
    for (let b = a + 2; b < size - Number(a === 0); b++) network.cut([hostOf(a)], [hostOf(b)]);
  }
  const isBroken = (a: ClusterSystem, b: ClusterSystem) =>
    a.cluster.membership.get(b.cluster.self.id)?.status === "up" &&
    network.isCut(a.cluster.self.host, b.cluster.self.host);
  const areResolved = () => {
    const left = before.filter(isUp);
    return !left.some((a) => left.some((b) => isBroken(a, b)));
  };
  const tookMs = await world.until(areResolved, LINKS_MS);
  world.tell(`resolved after ${tookMs} ms, ${before.filter(isUp).length} are up`);
  if (tookMs === undefined) world.violate(SIDE_RULES.links, `some are left after ${LINKS_MS} ms`);
  network.heal();
  return [];
}
