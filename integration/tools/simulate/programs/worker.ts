/** A worker process that runs scenarios one at a time: it receives tasks and sends reports. */

import { runApplications } from "../applications/run-applications.ts";
import type { Task } from "../lib/protocol.ts";
import { runScenario } from "../lib/run-scenario.ts";
import { runMisbehaving } from "../misbehaving/run-misbehaving.ts";
import { runOutages } from "../outages/run-outages.ts";
import { runSides } from "../sides/run-sides.ts";
import { runStored } from "../stored/run-stored.ts";
import { runTransfers } from "../transfers/run-transfers.ts";

// Ctrl-C reaches the whole process group. The parent decides when this process ends.
process.on("SIGINT", () => {});
process.on("disconnect", () => process.exit());
process.on("message", async (task: Task) => {
  // Scenarios make thousands of expected errors. Their stacks are only recorded when a failure is repeated.
  Error.stackTraceLimit = 0;
  const runSupervised = task.sides ? runSides : task.outages ? runOutages : undefined;
  const runWithStore = task.stored ? runStored : task.transfers ? runTransfers : undefined;
  const runPrograms = task.misbehaving ? runMisbehaving : task.applications ? runApplications : undefined;
  const runWhole = runPrograms ?? runWithStore ?? runSupervised;
  let report = await (runWhole?.(task, task.trace ? console.log : undefined) ?? runScenario(task));
  if (runWhole === undefined && (task.trace || report.kind === "failed")) {
    Error.stackTraceLimit = 10;
    const operations = report.kind === "failed" ? report.operations : undefined;
    const again = { ...task, ...(operations && { operations }), shrinkAttempts: 0 };
    const repeated = await runScenario(again, task.trace ? console.log : undefined);
    if (repeated.kind === "failed") report = repeated;
  }
  // The parent may end this process as soon as it has the report.
  process.stdout.write("", () => process.send?.(report));
});
