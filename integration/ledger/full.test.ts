import { describe, expect, it } from "vitest";
import { findFaultyNetworks } from "../failure/support/site.ts";
import { findPostgres, type Postgres } from "../servers/postgres.ts";
import { findServer } from "../servers/report.ts";
import { type Fault, runTrial } from "./support/trial.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const postgres = await findServer("postgres", findPostgres);

const FAULTS: readonly Fault[] = [
  { kind: "kill", machines: [1], ms: 100 },
  { kind: "pause", machines: [2], ms: 3_000 },
  { kind: "partition", machines: [3], ms: 20_000 },
  { kind: "restart of the database", machines: [], ms: 0 },
  { kind: "pause", machines: [1], ms: 20_000 },
  { kind: "kill", machines: [1, 2, 3], ms: 100 },
  { kind: "pause", machines: [3], ms: 7_000 },
  { kind: "partition", machines: [1, 2], ms: 15_000 },
  { kind: "restart of the database", machines: [], ms: 5_000 },
  { kind: "pause", machines: [2, 3], ms: 12_000 },
  { kind: "partition", machines: [1], ms: 4_000 },
  { kind: "kill", machines: [2, 3], ms: 100 },
];

describe.skipIf(!namespaces || !postgres)("a ledger in three processes with postgresStore", () => {
  it("keeps 100,000 confirmed writes and their alarms through all faults", { timeout: 900_000 }, async (test) => {
    const lines: string[] = [];
    test.onTestFailed(() => console.log(lines.join("\n")));
    const { counts, violations } = await runTrial({
      postgres: postgres as Postgres,
      faults: FAULTS,
      minimumWrites: 100_000,
      signal: test.signal,
      onLog: (line) => lines.push(line),
    });
    await test.annotate(JSON.stringify(counts));
    expect(violations).toEqual({ lostWrites: [], doubleWrites: [], lostAlarms: [] });
    expect(counts.fencedWrites, "both sides of a partition have written").toBeGreaterThan(0);
  });

  it("loses confirmed writes in a partition if the store ignores versions", { timeout: 240_000 }, async (test) => {
    const { violations } = await runTrial({
      postgres: postgres as Postgres,
      faults: [{ kind: "partition", machines: [3], ms: 15_000 }],
      minimumWrites: 0,
      ignoresVersions: true,
      signal: test.signal,
      onLog() {},
    });
    await test.annotate(`${violations.lostWrites.length} lost writes`);
    expect(violations.lostWrites).not.toEqual([]);
  });
});
