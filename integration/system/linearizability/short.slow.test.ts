import { describe, expect, it } from "vitest";
import { runBothStrategies } from "./support/both-strategies.ts";
import type { Fault } from "./support/faults.ts";
import type { Strategy } from "./support/protocol.ts";
import { chooseSeed, expectNoViolations, printSummary } from "./support/report.ts";
import { findTools, type Tools } from "./support/trial.ts";
import { expectLinearizableWithRecord } from "./support/with-record.ts";

const tools = await findTools();

const FAULTS: Readonly<Record<Strategy, readonly Fault[]>> = {
  default: [
    { kind: "restart of the database", victims: [], ms: 0 },
    { kind: "kill", victims: [2], ms: 100 },
    { kind: "pause", victims: "job", ms: 5_000 },
    { kind: "partition", victims: "job", ms: 8_000 },
  ],
  leaseMajority: [
    { kind: "kill", victims: "job", ms: 100 },
    { kind: "pause", victims: "job", ms: 8_000 },
    { kind: "partition", victims: "job", ms: 8_000 },
  ],
  record: [
    { kind: "kill", victims: [1, 2, 3], ms: 100 },
    { kind: "partition", victims: "job", ms: 13_000 },
  ],
};

describe.skipIf(!tools)("three processes with postgresStore, with the default strategy and with leaseMajority", () => {
  const name = "stay linearizable in a kill, a pause, a partition and a restart of the database";
  it(name, { timeout: 360_000 }, async ({ signal }) => {
    const trials = await runBothStrategies(tools as Tools, chooseSeed(), (strategy) => FAULTS[strategy], signal);
    printSummary("Linearizability", trials);
    await expectNoViolations(trials);
    for (const { firedAlarms } of trials) expect(firedAlarms).toBeGreaterThan(0);
    for (const { pages } of trials) expect(pages).toBeGreaterThan(0);
  });
});

describe.skipIf(!tools)("three processes with postgresBackend", { timeout: 360_000 }, () => {
  it("stay linearizable and one cluster in a kill of all and a partition", async ({ signal }) => {
    await expectLinearizableWithRecord(tools as Tools, { seed: chooseSeed(), faults: FAULTS.record, signal });
  });
});
