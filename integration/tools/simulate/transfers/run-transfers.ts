import { SimulatedStore, seededRandom } from "@rollcall/testkit";
import type { Report, Task } from "../lib/protocol.ts";
import { MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { pick } from "../misbehaving/plan.ts";
import type { Probe } from "../misbehaving/probe.ts";
import type { Rule } from "../misbehaving/rules.ts";
import { type Played, report } from "../misbehaving/run-misbehaving.ts";
import { StoreConnections } from "../stored/store-connections.ts";
import { StoredSteps } from "../stored/stored-steps.ts";
import { Audit } from "./audit.ts";
import { RequestFaults } from "./request-faults.ts";
import { StoredWallets } from "./stored-wallets.ts";
import { makeTransfersPlan } from "./transfers-plan.ts";
import { RECEIPT_LIFETIME_MS, WalletsProgram } from "./wallets-program.ts";

/** The time for the work that is due, in milliseconds. */
const PATIENCE_MS = 60_000;
/** Receipts can last a quarter beyond their lifetime. In milliseconds. */
const RECEIPTS_MS = 1.25 * RECEIPT_LIFETIME_MS;

/** Runs the scenario with lists, idempotency keys and sends of one seed, and reports each rule that it violates. */
export function runTransfers(task: Task, onTrace?: (line: string) => void, probe?: Probe): Promise<Report> {
  return report(task, (tell) => play(task, tell, probe), onTrace);
}

async function play({ check, seed }: Task, onTrace?: (line: string) => void, probe?: Probe): Promise<Played> {
  const plan = makeTransfersPlan(seed);
  const world = new MisbehavingWorld(plan, onTrace, probe);
  const { clock } = world.cluster;
  const random = seededRandom(`${seed} store`);
  const store = new SimulatedStore({ clock, random, lagMs: [1, pick(random, [5, 30, 100])] });
  const connections = new StoreConnections(world, store, plan.hasPeek);
  const steps = new StoredSteps(world, store, connections);
  const faults = new RequestFaults(world, store);
  const stored = new StoredWallets(world, store);
  const audit = new Audit(world, stored);
  const program = new WalletsProgram(world, stored, (node) => faults.wrap(node, connections.of(node)));
  const played = (): Played => {
    const frames = { frames: world.frames.frames, digest: stored.writes.digest };
    return { frames, plan, now: world.now, violations: world.violations };
  };
  stored.onChange = (key) => audit.check(key);
  world.programs.push(program);

  for (let count = 0; count < plan.size; count++) await world.start();
  if (!(await steps.recover())) return played();
  program.begin();
  await clock.advance(10_000);
  for (const perform of [() => faults.delayPages(plan.late), ...plan.events.map((step) => () => steps.perform(step))]) {
    // The search for a mutant needs no more.
    if (world.violations.has(check as Rule)) return played();
    await perform();
  }
  world.isOver = true;
  if (!(await steps.recover())) return played();
  world.tell("the cluster rests");
  // A send that four faults in a row have interrupted pauses for up to 192 s: see docs/storage/alarms-and-tasks.md.
  const restMs = Math.max(RECEIPTS_MS, stored.backoffsEndAt() - clock.wallTime()) + PATIENCE_MS;
  for (const until = world.now + restMs; world.now < until && audit.leftovers().length > 0;) await clock.advance(5_000);
  audit.checkAtRest();
  if (await steps.recover()) await program.checkAtRest();
  return played();
}
