/** Small programs for one entity: where their code runs, what it does, and what happens beside it. */

export const PERIODIC = ["context.clock", "setInterval", "loop"] as const;
export const PLACES = ["method", "alarm", "task", ...PERIODIC, "listener", "stream", "query", "query stream"] as const;
export type Place = (typeof PLACES)[number];

/** In each case, a method writes and then awaits. That method is the _neighbour_. */
export const BESIDES = ["returns", "throws", "clears", "fails to commit", "crashes"] as const;
export type Beside = (typeof BESIDES)[number];

/** `waits` lasts beyond the end of the neighbour. After the last step, a method or query returns, and a stream yields. */
export type Step = "reads" | "writes" | "waits" | "flushes" | "calls";

export interface Program {
  readonly place: Place;
  readonly steps: readonly Step[];
  readonly beside: Beside;
  readonly isReentrant: boolean;
  /** Set if steps run as a job of `fastq`, which has the context of the job before it unless it is bound. */
  readonly job?: { readonly behind: Place; readonly steps: readonly Step[]; readonly isBound: boolean } | undefined;
}

export const isQuery = (place: Place | undefined) => place === "query" || place === "query stream";

const USES: readonly (readonly Step[])[] = [
  ["reads"],
  ["writes"],
  ["reads", "writes"],
  ["reads", "waits"],
  ["writes", "waits"],
  ["reads", "waits", "writes"],
];
const OUTPUTS: readonly (readonly Step[])[] = [[], ["flushes"], ["calls"]];

export function* programsOf(place: Place, beside: Beside): Generator<Program> {
  for (const use of USES) {
    for (const output of OUTPUTS) {
      const steps = [...use, ...output];
      if (isQuery(place) && (steps.includes("writes") || steps.includes("flushes"))) continue;
      for (const isReentrant of [false, true]) yield { place, steps, beside, isReentrant };
      for (const behind of PLACES) {
        // Only a reentrant actor runs an alarm beside the neighbour.
        const shared = { place, steps, beside, isReentrant: place === "alarm" || behind === "alarm" };
        yield { ...shared, job: { behind, steps, isBound: true } };
        yield { ...shared, job: { behind, steps, isBound: false } };
        if (output.length > 0) yield { ...shared, job: { behind, steps: output, isBound: false } };
      }
    }
  }
}

export function describeProgram({ isReentrant, job, place, steps }: Program): string {
  const queued = job && ` (${job.steps.join(", ")} in a ${job.isBound ? "bound " : ""}job behind: ${job.behind})`;
  return `${isReentrant ? "reentrant " : ""}${place} ${steps.join(", ")}${queued ?? ""}`;
}
