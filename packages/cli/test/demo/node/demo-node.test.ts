import { once } from "node:events";
import { type AddressInfo, createServer } from "node:net";
import { afterEach, beforeEach, describe, expect, it, vi } from "vitest";
import { chooseDiscovery } from "../../../src/demo/choose-discovery.js";
import { type DiscoveryPlan, removeFolder } from "../../../src/demo/discovery/discovery-plan.js";
import { DemoNode } from "../../../src/demo/node/demo-node.js";
import type { ReportBody } from "../../../src/demo/node/messages.js";

let discovery: DiscoveryPlan;
beforeEach(async () => {
  ({ plan: discovery } = await chooseDiscovery({ discovery: "file" }, async () => ({ port: 1 })));
});
// Windows keeps a file until the last read of it has ended.
afterEach(() => vi.waitFor(() => removeFolder(discovery), { timeout: 60_000 }));

/** Runs a node, which leaves as soon as it listens. Returns its reports. */
async function runNode(port?: number): Promise<ReportBody[]> {
  const reports: ReportBody[] = [];
  const order = { kind: "start", system: "test", discovery, ...(port === undefined ? {} : { port }) } as const;
  const node: DemoNode = new DemoNode(order, (report) => {
    reports.push(report);
    if (report.kind === "listening") node.leave();
  });
  await node.run();
  return reports;
}

const addressIn = (reports: readonly ReportBody[]) => reports.find((report) => report.kind === "listening")?.address;

describe("a node of the demo", () => {
  it("listens on any free port by default, reports its address, and leaves", async () => {
    const reports = await runNode();
    expect(addressIn(reports)).toMatch(/^127\.0\.0\.1:\d+$/);
    expect(reports.at(-1)).toEqual({ kind: "ended", reason: "left" });
  });

  it("listens on another port if the requested one is in use", async () => {
    await using occupant = createServer().listen(0, "127.0.0.1");
    await once(occupant, "listening");
    const { port } = occupant.address() as AddressInfo;
    const reports = await runNode(port);
    expect(addressIn(reports)).not.toBe(`127.0.0.1:${port}`);
    expect(reports.at(-1)).toEqual({ kind: "ended", reason: "left" });
  });
});
