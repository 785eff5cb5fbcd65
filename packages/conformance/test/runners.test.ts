import { describe, expect, it } from "vitest";
import { CAPABILITIES } from "../src/capability.js";
import { type ConformanceRunner, discoveryConformance, leaseConformance, storeConformance } from "../src/index.js";
import { LEASE_CAPABILITIES } from "../src/lease/context/harness.js";
import { STORE_CAPABILITIES } from "../src/store/context/harness.js";

describe.for([
  ["discoveryConformance", discoveryConformance, CAPABILITIES],
  ["leaseConformance", leaseConformance, LEASE_CAPABILITIES],
  ["storeConformance", storeConformance, STORE_CAPABILITIES],
] as const)("%s with a harness that lacks all capabilities", ([, suite, capabilities]) => {
  /** Defines the tests, and runs none. @param hasSkip whether the runner has `it.skip` */
  function define(hasSkip: boolean) {
    const [tests, skipped, emptyGroups]: [string[], string[], string[]] = [[], [], []];
    const count = () => tests.length + skipped.length;
    const runner: ConformanceRunner = {
      describe(name, body) {
        const before = count();
        body();
        if (count() === before) emptyGroups.push(name);
      },
      it: Object.assign((name: string) => tests.push(name), hasSkip && { skip: (name: string) => skipped.push(name) }),
      afterAll() {},
    };
    const without = Object.fromEntries(Object.keys(capabilities).map((name) => [name, "it has none"]));
    const open = () => Promise.reject(new Error("no case runs"));
    const returned = suite(runner, { name: "bare", open, without }).map(({ name }) => name);
    return { emptyGroups, returned, skipped, tests };
  }

  it("calls it.skip for each case that does not apply", () => {
    const { emptyGroups, returned, skipped, tests } = define(true);
    expect(returned).not.toEqual([]);
    expect(skipped).toEqual(returned);
    expect(tests.filter((name) => skipped.includes(name))).toEqual([]);
    expect(emptyGroups).toEqual([]);
  });

  // vitest fails a group without tests.
  it("defines no empty group for a runner without it.skip", () => {
    const { emptyGroups, returned, tests } = define(false);
    expect(emptyGroups).toEqual([]);
    expect(returned).not.toEqual([]);
    expect(tests.filter((name) => returned.includes(name))).toEqual([]);
  });
});
