import { codeOf, describe } from "./errors.ts";
import { MAX_DEPTH } from "./generate.ts";
import { isTooSparse, parseInput } from "./sparse-arrays.ts";
import type { World } from "./world.ts";

/** Takes one input along one way through Rollcall. It can return a check to run after the owner has been replaced. */
export type Path = (probe: Probe, world: World) => Promise<(() => Promise<void>) | undefined>;

/** The codes that say that something is wrong with the input, and that nothing was done with it. */
const REFUSALS = ["NOT_SENDABLE", "TOO_LARGE", "INVALID_OPTION", "INVALID_ID", "INVALID_ARGUMENTS", "NAME_TAKEN"];

/** Rollcall has refused the input with a code, where it enters. */
export class Refused extends Error {}

/** One input on one path, with the checks that make up the property. */
export class Probe {
  /** The input as JSON. */
  readonly json: string;
  /** An ordinary name that no other probe of the same world has. */
  readonly id: string;
  /** Whether the input has failed alone, in a way that the manual documents. */
  isLost = false;
  readonly #mayReplaceKeys: boolean;

  /** @param mayReplaceKeys whether a lone surrogate in a key may arrive as U+FFFD */
  constructor(json: string, id: string, mayReplaceKeys: boolean) {
    this.json = json;
    this.id = id;
    this.#mayReplaceKeys = mayReplaceKeys;
  }

  /** A new copy of the input. */
  get value(): unknown {
    return parseInput(this.json);
  }

  /** The input of a path for names. */
  get name(): string {
    return this.value as string;
  }

  /** The levels of arrays and objects. */
  get depth(): number {
    const depthOf = (value: unknown): number =>
      typeof value === "object" && value !== null
        ? 1 + Object.values(value).reduce<number>((most, part) => Math.max(most, depthOf(part)), 0)
        : 0;
    return depthOf(this.value);
  }

  get hasProtoKey(): boolean {
    return this.json.includes('"__proto__":');
  }

  get isTooSparse(): boolean {
    return isTooSparse(this.json);
  }

  /** Runs the step in which the input enters Rollcall. No other step may refuse it. */
  async enter<Result>(step: () => Result): Promise<Awaited<Result>> {
    try {
      return await step();
    } catch (error) {
      if (REFUSALS.includes(codeOf(error) ?? "")) throw new Refused(codeOf(error), { cause: error });
      throw error;
    }
  }

  /** Checks that a receiver gets the input. `read` throws if it gets nothing. */
  async arrives(what: string, read: () => unknown, expected = this.value): Promise<void> {
    let arrived: unknown;
    try {
      arrived = await read();
    } catch (error) {
      if (error instanceof Refused) throw error;
      if (this.depth <= MAX_DEPTH) throw new Error(`${what} fails: ${describe(error)}`, { cause: error });
      this.isLost = true;
      return;
    }
    this.same(what, arrived, expected);
  }

  /** @throws Error unless both have the same types, keys, order of keys and values */
  same(what: string, actual: unknown, expected: unknown): void {
    const [got, wanted] = [this.#render(actual), this.#render(expected)];
    if (got === wanted) return;
    let at = 0;
    while (got[at] === wanted[at]) at++;
    const excerpt = (text: string) => text.slice(Math.max(0, at - 30), at + 60);
    throw new Error(`${what} has changed: ${excerpt(got)} instead of ${excerpt(wanted)}`);
  }

  /** Like JSON, which also writes `-0` as `0`. But it calls no `toJSON`, and shows what JSON cannot hold. */
  #render(value: unknown): string {
    if (typeof value === "string") return JSON.stringify(value);
    if (typeof value !== "object" || value === null) return typeof value === "bigint" ? `${value}n` : String(value);
    if (Array.isArray(value)) {
      // A hole may arrive as `undefined`.
      const elements = Object.entries(value).filter(([, element]) => element !== undefined);
      return `[${elements.map(([at, element]) => `${at}:${this.#render(element)}`)}]${value.length}`;
    }
    const keyOf = (key: string) => JSON.stringify(this.#mayReplaceKeys ? key.toWellFormed() : key);
    const fields = new Map(Object.entries(value).map(([key, field]) => [keyOf(key), this.#render(field)]));
    const prefix = Object.getPrototypeOf(value) === Object.prototype ? "" : "another prototype ";
    return `${prefix}{${[...fields].map((field) => field.join(":"))}}`;
  }
}
