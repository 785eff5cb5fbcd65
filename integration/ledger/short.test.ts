import { describe, expect, it } from "vitest";
import { findFaultyNetworks } from "../failure/support/site.ts";
import { findPostgres, type Postgres } from "../servers/postgres.ts";
import { findServer } from "../servers/report.ts";
import { runTrial } from "./support/trial.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const postgres = await findServer("postgres", findPostgres);

describe.skipIf(!namespaces || !postgres)("three processes with postgresStore and default settings", () => {
  const name = "lose no confirmed write or alarm in a kill, a pause, a partition and a restart of the database";
  it(name, { timeout: 240_000 }, async ({ onTestFailed, signal }) => {
    const lines: string[] = [];
    onTestFailed(() => console.log(lines.join("\n")));
    const { counts, violations } = await runTrial({
      postgres: postgres as Postgres,
      faults: [
        { kind: "restart of the database", machines: [], ms: 0 },
        { kind: "kill", machines: [1], ms: 100 },
        { kind: "pause", machines: [2], ms: 3_000 },
        { kind: "partition", machines: [3], ms: 5_000 },
      ],
      minimumWrites: 5_000,
      signal,
      onLog: (line) => lines.push(line),
    });
    expect(violations).toEqual({ lostWrites: [], doubleWrites: [], lostAlarms: [] });
    expect(counts.firedAlarms).toBeGreaterThan(300);
  });
});
