import type { ClusterSystem } from "@rollcall/cluster";
import type { Report, Task } from "../lib/protocol.ts";
import { pick } from "../misbehaving/plan.ts";
import { type Played, report } from "../misbehaving/run-misbehaving.ts";
import { OwnersProgram } from "../sides/owners-program.ts";
import { SIDE_RULES } from "../sides/rules.ts";
import { isUp } from "../sides/supervised-world.ts";
import { endOf, expectations } from "./expectations.ts";
import { strike } from "./faults.ts";
import { KEYS, KeysProgram } from "./keys-program.ts";
import { makeOutagePlan, type OutagePlan } from "./outage-plan.ts";
import { OutageWorld } from "./outage-world.ts";
import { OUTAGE_RULES } from "./rules.ts";

/** How long a cluster may take to form, and to be one again after the last fault, in milliseconds. */
const UNITED_MS = 150_000;
/** How long the nodes have to be at rest, in milliseconds. */
const REST_MS = 8_000;
/** How often in a second a node may then read the record, and how often all nodes together may with `continue`. */
const READS_OF_NODE = 2;
const READS_OF_CLUSTER = 4;
/** How long before their deadline all keys are called, and how often one is called before that. In milliseconds. */
const LAST_CALLS_MS = 200;
const CALL_EVERY_MS = 200;
/** The job runs each second, and a run may wait for its fence. */
const JOB_GAP_MS = 3_000;

/** Runs one fault or two on a cluster with a backend, and reports each rule that it violates. */
export function runOutages(task: Task, onTrace?: (line: string) => void): Promise<Report> {
  return report(task, (tell) => play(makeOutagePlan(task.seed, task.nodes, task.faults), tell), onTrace);
}

async function play(plan: OutagePlan, onTrace?: (line: string) => void): Promise<Played> {
  const world = new OutageWorld(plan, onTrace);
  const [owners, keys] = [new OwnersProgram(world), new KeysProgram(world)];
  const { clock, random } = world.cluster;
  const played = () => ({ frames: world.frames, plan, now: world.now, violations: world.violations });
  world.onStart = (system, number) => {
    owners.start(system, number);
    keys.start(system, number);
  };
  for (let number = 0; number < plan.size; number++) {
    await world.start(number);
    // So that node 0 is the oldest.
    if (number < 2) await clock.advance(300);
  }
  if (!(await comesToRest(world, owners))) return played();
  await clock.settle(Promise.all(KEYS.map((key) => keys.write(world.node(0), key))));
  await clock.advance(1_000 * random());

  const expected = expectations(plan);
  const [staying, untouched] = [expected.staying, expected.untouched].map((numbers) =>
    numbers.map((number) => world.node(number)),
  ) as [ClusterSystem[], ClusterSystem[]];
  keys.onRun = (system, gapMs) => {
    if (gapMs > JOB_GAP_MS && untouched.includes(system))
      world.violate(OUTAGE_RULES.healthyJob, `it has paused for ${Math.round(gapMs)} ms`);
  };
  for (const fault of plan.faults) {
    clock.schedule(fault.afterMs, () => {
      world.tell(`BEGINS: ${fault.kind}`);
      const end = strike(world, owners, fault);
      clock.schedule(fault.lastsMs, () => {
        if (end !== undefined) world.tell(`ENDS: ${fault.kind}`);
        end?.();
      });
    });
  }
  const overAt = world.now + Math.max(...plan.faults.map(endOf));
  await callUntil(world, keys, untouched, world.now + Math.max(expected.backAfterMs, 1_000));
  await clock.advance(Math.max(0, overAt - world.now) + 1);
  await comesToRest(world, owners);
  const lost = staying.filter((system) => !world.cluster.isRunning(system) || !isUp(system));
  if (lost.length > 0)
    world.violate(OUTAGE_RULES.healthyStay, `${lost.length} are down, such as ${lost[0]?.cluster.self}`);
  return played();
}

/** Calls the keys during the faults, and all of them just before they have to respond again. */
async function callUntil(world: OutageWorld, keys: KeysProgram, untouched: readonly ClusterSystem[], dueAt: number) {
  const { clock, random } = world.cluster;
  const names = new Set<string | undefined>(untouched.map(({ cluster }) => String(cluster.self)));
  const healthy = new Set(KEYS);
  while (world.now < dueAt - LAST_CALLS_MS) {
    const [caller, key] = [pick(random, keys.callers(world.running)), pick(random, KEYS)];
    const early = world.running.find((system) => isUp(system) && !world.isAdmitted(system));
    if (early !== undefined) world.violate(OUTAGE_RULES.inBeforeUp, `${early.cluster.self} is up`);
    const [witness] = keys.callers(untouched.filter((system) => world.running.includes(system)));
    for (const each of healthy)
      if (witness === undefined || !names.has(keys.ownerOf(witness, each))) healthy.delete(each);
    void (caller && keys.write(caller, key))?.then((error) => {
      if (error !== undefined && healthy.has(key) && untouched.includes(caller) && world.running.includes(caller)) {
        world.violate(OUTAGE_RULES.healthyKeys, `a call of ${caller.cluster.self} has failed: ${error}`);
      }
    });
    await clock.advance(Math.min(CALL_EVERY_MS, dueAt - LAST_CALLS_MS - world.now));
  }
  // A node that is still cut off has no say.
  const open = keys.callers(world.running).map((caller) => {
    const left = new Map(KEYS.map((key) => [key, "no response"]));
    for (const key of KEYS)
      void keys.write(caller, key).then((error) => (error ? left.set(key, error) : left.delete(key)));
    return left;
  });
  await clock.advance(LAST_CALLS_MS);
  const [best] = open.sort((a, b) => a.size - b.size);
  if (best === undefined) world.violate(OUTAGE_RULES.keysReturn, "no host is up");
  else if (best.size > 0)
    world.violate(OUTAGE_RULES.keysReturn, `${best.size} keys fail, such as ${[...best][0]?.join(": ")}`);
}

async function comesToRest(world: OutageWorld, owners: OwnersProgram): Promise<boolean> {
  const isWhole = () => world.isUnited && owners.singletonHosts.length === 1;
  const isRecorded = () =>
    String(world.recorded.sort()) === String(world.running.map(({ cluster }) => cluster.self.id).sort());
  const count = () => ({ at: world.now, reads: world.reads, writes: world.backups.length });
  let last = count();
  const rests = () => {
    const { length } = world.running;
    const perSecond = world.withoutRegistry === "continue" ? READS_OF_CLUSTER : READS_OF_NODE * length;
    const mayRead = (perSecond * (world.now - last.at)) / 1_000 + length;
    if (world.backups.length !== last.writes || world.reads - last.reads > mayRead) last = count();
    return world.now - last.at >= REST_MS && isWhole() && isRecorded();
  };
  if ((await world.until(rests, UNITED_MS, 1_000)) !== undefined) return true;
  const views = new Set(world.running.map(({ cluster }) => `${cluster.situation.code} of ${cluster.membership.size}`));
  if (!isWhole()) world.violate(SIDE_RULES.oneCluster, `nodes are ${[...views].join(", ")}`);
  else if (!isRecorded())
    world.violate(OUTAGE_RULES.recorded, `it has ${world.recorded.length} of ${world.running.length}`);
  else world.violate(OUTAGE_RULES.rest, "the requests do not end");
  return false;
}
