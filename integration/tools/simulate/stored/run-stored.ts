import { SimulatedStore, seededRandom } from "@rollcall/testkit";
import type { Report, Task } from "../lib/protocol.ts";
import { failureOf, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { pick } from "../misbehaving/plan.ts";
import type { Probe } from "../misbehaving/probe.ts";
import type { Rule } from "../misbehaving/rules.ts";
import { type Played, report } from "../misbehaving/run-misbehaving.ts";
import { checkAtRest } from "./checks/at-rest.ts";
import { Audit } from "./checks/audit.ts";
import { CallLog } from "./checks/call-log.ts";
import { Conditions } from "./checks/conditions.ts";
import { Database, recordOf } from "./checks/database.ts";
import { Instances } from "./checks/instances.ts";
import { Journal } from "./checks/journal.ts";
import { KEYS } from "./program/keys.ts";
import { LedgersProgram } from "./program/ledgers-program.ts";
import type { Scene } from "./program/scene.ts";
import { GUARANTEES } from "./rules.ts";
import { SteadyFaults } from "./steady-faults.ts";
import { StoreConnections } from "./store-connections.ts";
import { makeStoredPlan } from "./stored-plan.ts";
import { StoredSteps } from "./stored-steps.ts";

/** Runs the scenario with a store of one seed to its end, and reports each rule that it violates. */
export function runStored(task: Task, onTrace?: (line: string) => void, probe?: Probe): Promise<Report> {
  return report(task, (tell) => play(task, tell, probe), onTrace);
}

async function play({ check, nodes, seed }: Task, onTrace?: (line: string) => void, probe?: Probe): Promise<Played> {
  const plan = makeStoredPlan(seed, nodes);
  const world = new MisbehavingWorld(plan, onTrace, probe);
  const { clock } = world.cluster;
  const random = seededRandom(`${seed} store`);
  const store = new SimulatedStore({ clock, random, lagMs: [1, pick(random, [5, 30, 300])] });
  const connections = new StoreConnections(world, store, plan.hasPeek);
  const steps = new StoredSteps(world, store, connections);
  const database = new Database(store);
  const conditions = new Conditions(world);
  const journal = new Journal(world, database);
  const calls = new CallLog(world, journal, connections);
  const scene: Scene = { world, journal, calls, instances: new Instances(world, conditions), load: "quick work" };
  const program = new LedgersProgram(scene, {
    idleMs: plan.idleMs,
    storeOf: (node) => plan.strategy === "backend" || connections.of(node),
  });
  world.programs.push(program);

  /** The search for a mutant needs no more than one violation. */
  const isDecided = () => {
    if (check !== undefined) new Audit(world, journal, calls).check();
    return world.violations.has(check as Rule);
  };
  const recovers = async () => !isDecided() && (await steps.recover(GUARANTEES.recovers));
  const played = (): Played => {
    new Audit(world, journal, calls).check();
    // Frames contain the names of streams, whose numbers go on from one scenario of a process to the next.
    const frames = { frames: world.frames.frames, digest: journal.trace.digest };
    return { frames, plan, now: world.now, violations: world.violations };
  };

  for (let count = 0; count < plan.size; count++) await world.start();
  if (!(await recovers())) return played();
  program.begin();
  await clock.advance(3_000);
  conditions.begins(plan.steady);
  await new SteadyFaults(store, connections, program, plan.idleMs).perform(plan.steady);
  if (!(await recovers())) return played();
  conditions.recovered();

  scene.load = "everything";
  // Another program loads records without asking their owners.
  world.repeat(8_000, () => void failureOf(store.connect().claim([recordOf(pick(world.random, KEYS))])));
  for (const step of plan.events) {
    conditions.begins(...step);
    await steps.perform(step);
    if (isDecided()) break;
  }
  world.isOver = true;
  if (!(await recovers())) return played();
  world.tell("the cluster rests");
  await checkAtRest(program, database);
  return played();
}
