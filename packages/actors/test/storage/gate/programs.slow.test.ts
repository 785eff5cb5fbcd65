import { describe, expect, it } from "vitest";
import { ProgramWorld, type Rule } from "./support/program-world.js";
import { BESIDES, describeProgram, isQuery, PLACES, type Program, programsOf, type Step } from "./support/programs.js";

/** The place in whose asynchronous context a step runs. Undefined if the program has no such step. */
function contextOf({ job, place, steps }: Program, step: Step) {
  if (!steps.includes(step)) return undefined;
  return job?.isBound === false && job.steps.includes(step) ? job.behind : place;
}

/** Like {@link contextOf}, but only for a step of a job that is not bound. */
const borrowed = ({ job }: Program, step: Step) =>
  job?.isBound === false && job.steps.includes(step) ? job.behind : undefined;

interface Exception {
  readonly rules: readonly Rule[];
  readonly applies: (program: Program) => boolean;
}

/** The exceptions to the guarantees. Each comment names the section of `docs/storage/values.md` that states one. */
const EXCEPTIONS: readonly Exception[] = [
  {
    // "Tasks and timers beside a method": a method commits early if other code of the actor calls an actor, publishes,
    // broadcasts or flushes.
    rules: ["a method that throws is undone"],
    applies: (program) =>
      ![undefined, "query", "listener"].includes(contextOf(program, "calls")) ||
      ![undefined, "task"].includes(contextOf(program, "flushes")),
  },
  {
    // "Tasks and timers beside a method": after other code has read the writes of a method, its next write or `flush()`
    // commits the method early.
    rules: ["a method that throws is undone"],
    applies: ({ steps }) => steps[0] === "reads" && (steps[1] === "writes" || steps[1] === "flushes"),
  },
  {
    // "Tasks and timers beside a method": in a `reentrant` actor, a method commits early if another method reads its
    // writes, writes or ends. Alarms, stream values, and the start and end of a task count as methods.
    rules: ["a method that throws is undone"],
    applies: ({ isReentrant, job, place }) => isReentrant && /method|alarm|stream|task/.test(`${place} ${job?.behind}`),
  },
  {
    // "Queues and listeners": the calls and messages of code outside the instance do not wait for writes.
    rules: ["what has left the actor is stored"],
    applies: (program) =>
      program.steps.includes("calls") && [program.place, borrowed(program, "calls")].includes("listener"),
  },
  {
    // "Queues and listeners": a job in the context of a query cannot write or flush. While the query runs, the job
    // reads and sends like that query. After the instance has stopped, what the job sends is refused.
    rules: ["what has left the actor is stored", "periodic work goes on"],
    applies: (program) => program.steps.some((step) => isQuery(borrowed(program, step))),
  },
  {
    // "Queues and listeners": the `flush()` of a job in the context of a task leaves the writes of a running method
    // out.
    rules: ["what was confirmed is stored"],
    applies: (program) => borrowed(program, "flushes") === "task" && /method|alarm/.test(program.place),
  },
  {
    // "Queues and listeners": the writes of a job in the context of a running method are undone if that method throws,
    // and Rollcall does not notice if the job reads the writes of that method.
    rules: [
      "what was confirmed is stored",
      "what has left the actor is stored",
      "what is stored rests on stored values",
    ],
    applies: (program) => program.beside === "throws" && borrowed(program, program.steps[0] as Step) === "method",
  },
  {
    // "Queues and listeners": after `clear()`, the writes of a job in the context of a task are ignored.
    rules: ["what has left the actor is stored", "periodic work goes on"],
    applies: (program) => program.beside === "clears" && borrowed(program, "writes") === "task",
  },
  {
    // "Queues and listeners": the calls of code outside the instance do not wait for writes. The task runs again on the
    // next instance, and uses the same queue.
    rules: ["what has left the actor is stored"],
    applies: (program) =>
      program.beside === "throws" && program.steps.includes("waits") && borrowed(program, "calls") === "task",
  },
  {
    // "Queues and listeners": the job of a query can read the writes of a running method.
    rules: ["what has left the actor is stored"],
    applies: (program) => program.place === "query" && borrowed(program, "reads") !== undefined,
  },
  {
    // "Queues and listeners": the job of a task can write, flush and call after `clear()`.
    rules: ["what was confirmed is stored", "what has left the actor is stored"],
    applies: ({ beside, job, place }) => beside === "clears" && place === "task" && job?.isBound === false,
  },
];

function violations({ runs }: ProgramWorld): string[] {
  return runs.flatMap(({ broken, program }) => {
    const allowed = EXCEPTIONS.filter(({ applies }) => applies(program)).flatMap(({ rules }) => rules);
    const rules = [...broken].filter((rule) => !allowed.includes(rule));
    return rules.length === 0 ? [] : [`${describeProgram(program)}: not true that ${rules.join(", and that ")}`];
  });
}

describe.for(BESIDES)("beside a method that writes, awaits and %s", (beside) => {
  it.for(PLACES)("each program keeps the guarantees of storage: %s", async (place) => {
    await using world = new ProgramWorld(programsOf(place, beside));
    await world.play(beside);
    expect(violations(world)).toEqual([]);
  });

  it.for(["storage", "event"] as const)("readers of streams that yield the %s reach the last state", async (source) => {
    const places = ["stream", "query stream"] as const;
    await using world = new ProgramWorld(
      places.flatMap((place) => [false, true].map((isReentrant) => ({ place, steps: [], beside, isReentrant }))),
    );
    await world.play(beside, source);
    expect(violations(world)).toEqual([]);
  });
});
