import { SimulatedStore, seededRandom } from "@rollcall/testkit";
import type { Report, Task } from "../lib/protocol.ts";
import { type MisbehavingNode, MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { pick } from "../misbehaving/plan.ts";
import { STORE_RULES } from "../misbehaving/rules.ts";
import { type Played, report } from "../misbehaving/run-misbehaving.ts";
import { LedgersProgram } from "./ledgers-program.ts";
import { RegistersProgram } from "./registers-program.ts";
import { SteadyFaults } from "./steady-faults.ts";
import { StoreConnections } from "./store-connections.ts";
import { makeStoredPlan, type StoredPlan, StoredSteps } from "./stored-steps.ts";

/** The time without calls at the end, in milliseconds. It outlasts the latest alarm by more than a minute. */
const REST_MS = 100_000;

type StoredTask = Task & { readonly focus?: string | undefined };

/** Runs the scenario with a store of one seed to its end, and reports each rule that it violates. */
export function runStored(task: StoredTask, onTrace?: (line: string) => void): Promise<Report> {
  return report(task, (tell) => play(task, tell), onTrace);
}

async function play({ focus, seed }: StoredTask, onTrace?: (line: string) => void): Promise<Played> {
  const plan = makeStoredPlan(seed, focus);
  const world = new MisbehavingWorld(plan, onTrace);
  const { clock } = world.cluster;
  const random = seededRandom(`${seed} store`);
  const store = new SimulatedStore({ clock, random, lagMs: [1, pick(random, [5, 30, 300])] });
  const connections = new StoreConnections(world, store, plan.hasPeek);
  const storeOf = (node: MisbehavingNode) => connections.of(node);
  const program = new LedgersProgram(world, store, storeOf);
  const registers = new RegistersProgram(world, storeOf);
  world.programs.push(program, registers);
  await perform(
    plan,
    world,
    new StoredSteps(world, store, connections),
    new SteadyFaults(world, store, registers),
    program,
  );
  registers.history.check();
  // Frames contain the names of streams, whose numbers go on from one scenario of a process to the next.
  const frames = { frames: world.frames.frames, digest: program.history.writes.digest };
  return { frames, plan, now: world.now, violations: world.violations };
}

async function perform(
  plan: StoredPlan,
  world: MisbehavingWorld,
  steps: StoredSteps,
  steady: SteadyFaults,
  program: LedgersProgram,
): Promise<void> {
  const { clock } = world.cluster;
  for (let count = 0; count < plan.size; count++) await world.start();
  if (!(await steps.recover())) return;
  program.begin();
  await clock.advance(3_000);
  await steady.perform(plan.steady);
  if (!(await steps.recover())) return;
  for (const step of plan.events) await steps.perform(step);
  world.isOver = true;
  if (!(await steps.recover())) return;
  world.tell("the cluster rests");
  await clock.advance(REST_MS);
  // The other checks hold for a program that never gets a response.
  if (program.history.confirmed === 0) world.violate(STORE_RULES.writable, "no write was confirmed before the rest");
  if (await steps.recover()) await program.checkAtRest();
}
