import type { Lease, VersionedValue, VersionedValues } from "@rollcall/core/lease";
import { check, fail, outcome, showError, timeOut } from "../../verdict.js";
import { KEY, pause } from "./context.js";

/** Time between two attempts to read, in milliseconds. */
const AGAIN_MS = 100;

/** Skips the case. */
export class NoValues extends Error {}

/** The value of one key, as one node sees it. */
export class TestedValue {
  readonly #values: VersionedValues;
  readonly #key: string;

  /** @throws NoValues */
  constructor({ values }: Lease, key: string = KEY) {
    if (values === undefined) throw new NoValues("the lease has no values");
    this.#values = values;
    this.#key = key;
  }

  read(): Promise<VersionedValue | undefined> {
    return this.#values.read(this.#key);
  }

  replace(value: string, expected?: VersionedValue): Promise<string | undefined> {
    return this.#values.replace(this.#key, value, { version: expected?.version });
  }

  /** A write that has to succeed. */
  async write(value: string, expected?: VersionedValue): Promise<VersionedValue> {
    const version = await this.replace(value, expected);
    if (typeof version === "string") return { value, version };
    return fail(`replace resolved with ${version}, although ${JSON.stringify(this.#key)} has the expected version.`);
  }

  /** Checks the result of a read. */
  async is(expected: VersionedValue | undefined, advice: string): Promise<void> {
    const found = await this.read();
    const isSame = found?.value === expected?.value && found?.version === expected?.version;
    check(isSame, `read resolved with ${show(found)} instead of ${show(expected)}: ${advice}.`);
  }

  /** Reads until the registry responds. */
  async reachedWithin(limitMs: number, late: string): Promise<void> {
    const until = performance.now() + limitMs;
    let last = "no response";
    while (performance.now() < until) {
      const result = await outcome(this.read(), until - performance.now());
      if (result.state === "fulfilled") return;
      if (result.state === "rejected") last = showError(result.reason);
      await pause(AGAIN_MS);
    }
    timeOut(`read still failed after ${limitMs} ms (${last}): ${late}.`);
  }
}

function show(found: VersionedValue | undefined): string {
  if (found === undefined) return "undefined";
  return `${JSON.stringify(found.value.slice(0, 40))} (length ${found.value.length}, version ${found.version})`;
}
