/**
 * The program of a node process. It receives the system's name and the discovery, and reports what it sees. It exits
 * when the node has left, or soon after the demo's own process has ended.
 */

import { DemoNode } from "./demo-node.js";
import type { Order, ReportBody, StartOrder } from "./messages.js";
import { runSupervised, sendReport } from "./supervised-run.js";

let node: DemoNode | undefined;

// A terminal sends Ctrl-C to every process. The demo decides when the nodes leave.
process.on("SIGINT", () => {});
process.on("SIGTERM", () => (node === undefined ? process.exit() : node.leave()));
process.on("message", (order: Order) => {
  if (order.kind === "start") void run(order);
  else if (order.kind === "explain") node?.explain();
  else if (node === undefined) process.disconnect?.();
  else node.leave();
});

function run(order: StartOrder): Promise<void> {
  const started = new DemoNode(order, sendReport);
  node = started;
  return runSupervised(order.discovery, {
    run: () => started.run(),
    leave: () => started.leave(),
    failed: (message) => sendReport({ kind: "failed", message } satisfies ReportBody),
  });
}
