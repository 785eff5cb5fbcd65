import { describe, expect, it } from "vitest";
import { runBothStrategies } from "./support/both-strategies.ts";
import { randomFaults } from "./support/faults.ts";
import { chooseSeed, expectNoViolations, printSummary } from "./support/report.ts";
import { findTools, type Tools } from "./support/trial.ts";
import { expectLinearizableWithRecord } from "./support/with-record.ts";

const tools = await findTools();

/** For each strategy. */
const ROUNDS = Number(process.env.ROLLCALL_ROUNDS ?? 20);

describe.skipIf(!tools)("three processes with postgresStore, with the default strategy and with leaseMajority", () => {
  it(`stay linearizable in ${2 * ROUNDS} rounds of faults`, { timeout: 300_000 + ROUNDS * 90_000 }, async ({
    signal,
  }) => {
    const seed = chooseSeed();
    const trials = await runBothStrategies(
      tools as Tools,
      seed,
      (strategy) => randomFaults(`${seed} ${strategy}`, ROUNDS),
      signal,
    );
    printSummary("Linearizability", trials);
    await expectNoViolations(trials);
    for (const { firedAlarms } of trials) expect(firedAlarms).toBeGreaterThan(0);
    const splits = trials.flatMap(({ rounds }) => rounds.filter(({ wasSplit }) => wasSplit));
    expect(splits, "rounds in which both sides of a partition went on").not.toEqual([]);
  });
});

describe.skipIf(!tools)("three processes with postgresBackend", { timeout: 300_000 + ROUNDS * 90_000 }, () => {
  it(`stay linearizable and one cluster in ${ROUNDS} rounds of faults`, async ({ signal }) => {
    const seed = chooseSeed();
    await expectLinearizableWithRecord(tools as Tools, { seed, faults: randomFaults(seed, ROUNDS), signal });
  });
});
