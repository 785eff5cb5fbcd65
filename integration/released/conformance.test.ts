import type * as Conformance from "@rollcall/conformance";
import { describe, expect, it } from "vitest";
import { FIFTH_RELEASE, FOURTH_RELEASE } from "./releases.ts";
import { load } from "./support/mixed-world.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

const [fourth, fifth] = [await findRelease(FOURTH_RELEASE), await findRelease(FIFTH_RELEASE)];

const SUITES = [
  ["discoveryConformance", "CAPABILITIES"],
  ["leaseConformance", "LEASE_CAPABILITIES"],
  ["storeConformance", "STORE_CAPABILITIES"],
] as const;

describe.for(SUITES)("%s with a harness that lacks all capabilities", ([suite, capabilities]) => {
  /** Defines the tests, and runs none. @param hasSkip whether the runner has `it.skip` */
  function define(packages: Packages, hasSkip: boolean) {
    const conformance = load<typeof Conformance>(packages, "@rollcall/conformance");
    const [tests, skipped, emptyGroups]: [string[], string[], string[]] = [[], [], []];
    const count = () => tests.length + skipped.length;
    const runner: Conformance.ConformanceRunner = {
      describe(name, body) {
        const before = count();
        body();
        if (count() === before) emptyGroups.push(name);
      },
      it: Object.assign((name: string) => tests.push(name), hasSkip && { skip: (name: string) => skipped.push(name) }),
      afterAll() {},
    };
    const without = Object.fromEntries(Object.keys(conformance[capabilities]).map((name) => [name, "it has none"]));
    const open = () => Promise.reject(new Error("no case runs"));
    const returned = conformance[suite](runner, { name: "bare", open, without }).map(({ name }) => name);
    return { emptyGroups, returned, skipped, tests };
  }

  it.for([
    [`release ${FOURTH_RELEASE}`, fourth],
    ["today's packages", TODAY],
  ] as const)("calls it.skip for each case that does not apply, with %s", ([, packages]) => {
    const { emptyGroups, returned, skipped, tests } = define(packages, true);
    expect(returned).not.toEqual([]);
    expect(skipped).toEqual(returned);
    expect(tests.filter((name) => skipped.includes(name))).toEqual([]);
    expect(emptyGroups).toEqual([]);
  });

  // vitest fails a group without tests.
  it.for([
    [`release ${FIFTH_RELEASE}`, fifth],
    ["today's packages", TODAY],
  ] as const)("defines no empty group for a runner without it.skip, with %s", ([, packages]) => {
    const { emptyGroups, returned, tests } = define(packages, false);
    expect(emptyGroups).toEqual([]);
    expect(returned).not.toEqual([]);
    expect(tests.filter((name) => returned.includes(name))).toEqual([]);
  });
});
