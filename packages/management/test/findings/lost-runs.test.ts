import { expect, it } from "vitest";
import type { ClusterReport } from "../../src/findings/cluster-report.js";
import { jobFindings } from "../../src/findings/jobs.js";

const OUTAGE = { lastOutage: { beganAgoMs: 200_000, endedAgoMs: 100_000 } };
const downAt = (agoMs: number) => [{ agoMs, change: "down", node: "shop@10.0.0.2:7337#2" }];

it.each([
  ["in an outage that lasts", true, 5_000, { failingForMs: 20_000 }, []],
  ["in an outage that is over", true, 150_000, OUTAGE, []],
  ["just after an outage", true, 95_000, OUTAGE, []],
  ["in an outage, long after a crash", true, 150_000, OUTAGE, downAt(600_000)],
  ["in an outage, before a crash", true, 150_000, OUTAGE, downAt(50_000)],
  ["after an outage in which a node crashed", false, 95_000, OUTAGE, downAt(150_000)],
  ["before an outage", false, 210_000, OUTAGE, []],
  ["long after an outage", false, 10_000, OUTAGE, []],
  ["without an outage", false, 5_000, {}, []],
])("the finding on a run that was found lost %s blames the database: %s", (_, blames, agoMs, responses, changes) => {
  const at = Date.now();
  const lastResult = { outcome: "lost", failures: 1, endedAt: new Date(at - agoMs).toISOString() };
  const explanation = {
    backend: { name: "postgres(shop)", ...responses },
    changes,
    actors: { extensions: { schedule: [{ name: "export", lastResult }] } },
  };
  const reports = [{ node: "shop@10.0.0.1:7337#1", at, explanation }];
  expect(jobFindings({ reports } as unknown as ClusterReport)).toMatchObject([
    { what: expect.stringContaining(blames ? "by an outage of PostgreSQL" : "its node crashed") },
  ]);
});
