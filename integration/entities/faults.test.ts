import { describe, expect, it } from "vitest";
import { findFaultyNetworks } from "../failure/support/site.ts";
import { findPostgres, type Postgres } from "../servers/postgres.ts";
import { findServer } from "../servers/report.ts";
import { runTrial } from "./support/fault-trial.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const postgres = await findServer("postgres", findPostgres);

describe.skipIf(!namespaces || !postgres)("three processes with leaseMajority and PostgreSQL", () => {
  const name = "lose no write, write again and double no job after a kill, a pause and a partition";
  it(name, { timeout: 180_000 }, async ({ onTestFailed, signal }) => {
    const lines: string[] = [];
    onTestFailed(() => console.log(lines.join("\n")));
    const result = await runTrial({
      postgres: postgres as Postgres,
      machines: 3,
      faults: [
        { kind: "kill", machine: "job", ms: 0 },
        { kind: "pause", machine: "job", ms: 8_000 },
        { kind: "partition", machine: "job", ms: 8_000 },
      ],
      signal,
      onProgress: (line) => lines.push(line),
      onLog: (line) => lines.push(line),
    });
    expect(result).toMatchObject({ lostWrites: [], unwritableKeys: [], doubleRuns: [] });
    expect(result.confirmedWrites).toBeGreaterThan(1_000);
    expect(result.jobRuns).toBeGreaterThan(20);
  });
});
