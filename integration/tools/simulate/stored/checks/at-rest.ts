import { pick } from "../../misbehaving/plan.ts";
import { ADD } from "../program/caller.ts";
import { BUSY_KEYS, KEYS } from "../program/keys.ts";
import type { LedgersProgram } from "../program/ledgers-program.ts";
import { GUARANTEES } from "../rules.ts";
import { Audit } from "./audit.ts";
import type { Database } from "./database.ts";

/** Outlasts the latest alarm, and the longest pause between two attempts of a send. In milliseconds. */
const PATIENCE_MS = 90_000;
/** Each actor gets up to so many calls, two seconds apart. One of them has to write. */
const ATTEMPTS = 5;

/** Checks that all work ends after the last fault, without a call that starts its actor. Then calls each ledger. */
export async function checkAtRest(program: LedgersProgram, database: Database): Promise<void> {
  await checkWorkEnds(program, database);
  await checkWritable(program);
  await checkLists(program);
}

async function checkWorkEnds({ followers, scene }: LedgersProgram, database: Database): Promise<void> {
  const { calls, journal, world } = scene;
  const { clock } = world.cluster;
  const unfinished = () => [
    ...database.pendingWork().map((what) => [GUARANTEES.alarmKept, what] as const),
    ...new Audit(world, journal, calls)
      .openSends()
      .map(({ about }) => [GUARANTEES.sendOnce, `the send of ${about}`] as const),
    ...followers.lagging().map((what) => [GUARANTEES.list, what] as const),
  ];
  const until = Math.max(clock.wallTime(), database.backoffsEndAt()) + PATIENCE_MS;
  do await clock.advance(3_000);
  while (unfinished().length > 0 && clock.wallTime() < until);
  for (const [rule, what] of unfinished()) world.violate(rule, `${what} still waits`);
}

async function checkWritable(program: LedgersProgram): Promise<void> {
  const { journal, world } = program.scene;
  // The other checks hold for a program that never gets a response.
  if (journal.sightings.every(({ found }) => found === null))
    world.violate(GUARANTEES.writable, "no write was confirmed");
  const refused = new Set(KEYS);
  for (let attempt = 0; attempt < ATTEMPTS && refused.size > 0; attempt++) {
    for (const key of refused) {
      const caller = program.callerOf(pick(world.random, world.running));
      void caller.call(key, ADD).then((isConfirmed) => isConfirmed && refused.delete(key));
    }
    await world.cluster.clock.advance(2_000);
  }
  if (refused.size > 0) world.violate(GUARANTEES.writable, `${[...refused].join(", ")} cannot write`);
}

async function checkLists(program: LedgersProgram): Promise<void> {
  const { journal, world } = program.scene;
  for (const key of BUSY_KEYS) {
    const ledger = program.callerOf(pick(world.random, world.running)).ledger(key);
    const confirmed = journal.sightings.findLast((each) => each.key === key && each.register === "head")?.found;
    try {
      const log = await world.cluster.clock.settle(ledger.queryLog());
      const stored = journal.stored(key, "head");
      const isRight = log.every((id, at) => stored[at]?.id === id) && (!confirmed || log.includes(confirmed));
      if (!isRight) world.violate(GUARANTEES.list, `the list of ${key} differs from its ${stored.length} writes`);
    } catch (error) {
      world.violate(GUARANTEES.list, `the list of ${key} cannot be read: ${error}`);
    }
  }
}
