import { readFileSync } from "node:fs";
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
  /** In `docs/storage/values.md`. */
  readonly says: string;
  readonly applies: (program: Program) => boolean;
}

const EXCEPTIONS: readonly Exception[] = [
  {
    rules: ["a method that throws is undone"],
    says: "other code of the actor calls an actor, publishes, broadcasts or flushes",
    applies: (program) =>
      ![undefined, "query", "listener"].includes(contextOf(program, "calls")) ||
      ![undefined, "task"].includes(contextOf(program, "flushes")),
  },
  {
    rules: ["a method that throws is undone"],
    says: "the next write or `flush()` of other code commits the method early",
    applies: ({ steps }) => steps[0] === "reads" && (steps[1] === "writes" || steps[1] === "flushes"),
  },
  {
    rules: ["a method that throws is undone"],
    says: "In a `reentrant` actor, another method reads those writes, writes or ends. Alarms, stream values, and the start and end of a task",
    applies: ({ isReentrant, job, place }) => isReentrant && /method|alarm|stream|task/.test(`${place} ${job?.behind}`),
  },
  {
    rules: ["what has left the actor is stored"],
    says: "| code outside the instance | its calls and messages do not wait for writes |",
    applies: (program) =>
      program.steps.includes("calls") && [program.place, borrowed(program, "calls")].includes("listener"),
  },
  {
    rules: ["what has left the actor is stored", "periodic work goes on"],
    says: "| a query | it cannot write or flush. While the query runs, it reads and sends like that query. After the instance has stopped, what it sends is refused |",
    applies: (program) => program.steps.some((step) => isQuery(borrowed(program, step))),
  },
  {
    rules: ["what was confirmed is stored"],
    says: "its `flush()` leaves the writes of a running method out",
    applies: (program) => borrowed(program, "flushes") === "task" && /method|alarm/.test(program.place),
  },
  {
    rules: [
      "what was confirmed is stored",
      "what has left the actor is stored",
      "what is stored rests on stored values",
    ],
    says: "its writes are undone if that method throws, and Rollcall does not notice if it reads the writes of that method",
    applies: (program) => program.beside === "throws" && borrowed(program, program.steps[0] as Step) === "method",
  },
  {
    rules: ["what has left the actor is stored", "periodic work goes on"],
    says: "After `clear()`, its writes are ignored",
    applies: (program) => program.beside === "clears" && borrowed(program, "writes") === "task",
  },
  {
    // The task runs again on the next instance, and uses the same queue.
    rules: ["what has left the actor is stored"],
    says: "| code outside the instance |",
    applies: (program) =>
      program.beside === "throws" && program.steps.includes("waits") && borrowed(program, "calls") === "task",
  },
  {
    rules: ["what has left the actor is stored"],
    says: "the job of a query can read the writes of a running method",
    applies: (program) => program.place === "query" && borrowed(program, "reads") !== undefined,
  },
  {
    rules: ["what was confirmed is stored", "what has left the actor is stored"],
    says: "the job of a task can write, flush and call after `clear()`",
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

it.for(EXCEPTIONS)("the manual states the exception $says", ({ says }) => {
  const text = readFileSync(new URL("../../../../../docs/storage/values.md", import.meta.url), "utf8");
  expect(text.replaceAll(/\s+/g, " ")).toContain(says);
});
