/**
 * The search of the fuzzer. `istanbul-lib-instrument` counts the branches of a target. The search mutates inputs as
 * bytes and as JSON, and keeps those that bring a counter to a new range. It does not see the operands of comparisons,
 * so targets provide keywords.
 *
 * This search installs everywhere without a compiler, and can be repeated from its seed. The add-on of Jazzer.js 4.0
 * needs glibc 2.38, and CI has 2.36. `jsfuzz` is not maintained. V8's coverage costs more than a decoder.
 */
import type { Counters } from "./counters.ts";
import { mutate, type Random } from "./mutate.ts";
import type { Target } from "./target.ts";

/** An input that broke the target, with the error. */
export interface Finding {
  readonly input: Uint8Array;
  readonly error: unknown;
}

export interface SearchContext {
  readonly target: Target;
  readonly counters: Counters;
  readonly random: Random;
  /** Called before each run, so that an input that never ends is known. */
  readonly before: (input: Uint8Array) => void;
}

/**
 * Searches for inputs that break a target: changes known inputs, and keeps those that reach new code. A pure function
 * of the random source, the target and the first inputs.
 */
export class Search {
  /** The inputs that reached new code. */
  readonly kept: Uint8Array[] = [];
  /** How many inputs had each outcome. */
  readonly outcomes = new Map<string, number>();
  slowestMs = 0;
  readonly #context: SearchContext;

  constructor(context: SearchContext) {
    this.#context = context;
  }

  /** Runs the first inputs. */
  async begin(inputs: readonly Uint8Array[]): Promise<Finding | undefined> {
    for (const input of inputs) {
      const finding = await this.#try(input);
      if (finding !== undefined) return finding;
    }
    return undefined;
  }

  /** Creates and runs one more input. */
  step(): Promise<Finding | undefined> {
    const { target, random } = this.#context;
    const { kept } = this;
    // Half of the time, choose one of the newest quarter: those have been changed least often.
    const from = random() < 0.5 ? Math.floor(kept.length * 0.75) : 0;
    const original = kept[from + Math.floor(random() * (kept.length - from))] as Uint8Array;
    return this.#try(mutate(original, kept, target, random));
  }

  async #try(input: Uint8Array): Promise<Finding | undefined> {
    const { target, counters, before } = this.#context;
    before(input);
    const begun = performance.now();
    try {
      // A copy, because the target may keep a part of it.
      const result = target.run(Buffer.from(input));
      const outcome = typeof result === "string" ? result : await result;
      const count = this.outcomes.get(outcome) ?? 0;
      this.outcomes.set(outcome, count + 1);
      if (counters.isNew() || count === 0) this.kept.push(input);
    } catch (error) {
      return { input, error };
    } finally {
      this.slowestMs = Math.max(this.slowestMs, performance.now() - begun);
    }
    return undefined;
  }
}
