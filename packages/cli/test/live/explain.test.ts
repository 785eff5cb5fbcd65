import type { ClusterExplanation } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { rollcall, startCluster, startServer, withReadToken } from "../support/live-node.js";

const OTHER = "orders@10.0.0.8:7337#2";
const DOUBT = { id: "2", reachability: "unreachable", because: "refused", sinceMs: 7_000, suspectedBy: [] } as const;

/** Runs the command for a node whose explanation has these changes. */
async function explainWith(change: (healthy: ClusterExplanation) => object) {
  const { systems } = await startCluster(2);
  const healthy = systems[0].cluster.explain();
  const explanation = { ...healthy, ...change(healthy) };
  const nodes = [{ node: healthy.self, at: Date.now(), uptimeMs: 60_000, explanation }];
  const url = await startServer(({ url = "" }, response) => {
    response.setHeader("content-type", "application/json");
    response.end(JSON.stringify(url.endsWith("/nodes") ? { nodes, leftOut: 0 } : explanation));
  });
  return await rollcall(["explain", "--url", url]);
}

describe("rollcall explain", () => {
  it("says that nothing is wrong with a healthy node, and exits with 0", async () => {
    const { systems, urls } = await startCluster(2);
    const { code, out } = await rollcall(["explain", "--url", urls[0]], withReadToken());
    // Notices follow on a busy machine.
    const verdict = `${systems[0].cluster.self.address} is up and knows 2 members. Nothing is wrong.\n`;
    expect([code, out.slice(0, verdict.length)]).toEqual([0, verdict]);
    const { address } = (systems[1] ?? systems[0]).cluster.self;
    expect((await rollcall(["explain", address, "--all", "--url", urls[0]], withReadToken())).out).toMatch(
      new RegExp(`^${address} is up and [\\s\\S]*\\n\\nnode +${address} `),
    );
  });

  it("exits with 1 if the other node is no member, and says so", async () => {
    const { urls } = await startCluster(1);
    const { code, err } = await rollcall(["explain", "10.0.0.9:7337", "--url", urls[0]], withReadToken());
    expect([code, err]).toEqual([1, expect.stringContaining('"10.0.0.9:7337" is not a member of this cluster')]);
  });

  it("names listed addresses that have not joined in its verdict, and still exits with 0", async () => {
    const unreached = {
      addresses: ["10.0.0.8:7001", "10.0.0.8:7002"],
      message: "Each attempt has failed.",
      advice: "check the firewall",
    };
    const { code, out } = await explainWith(() => ({ unreached }));
    const verdict = "The cluster works now, but 10.0.0.8:7001 and 10.0.0.8:7002 are listed, and have not joined.";
    expect([code, out.replaceAll(/\s+/g, " ")]).toEqual([0, expect.stringContaining(verdict)]);
    expect(out).toContain("LISTED_NOT_JOINED");
  });

  it("says what is wrong and what to do, and exits with 1", async () => {
    const { code, out } = await explainWith(({ failureDetector, members }) => ({
      members: [...members, { node: OTHER, status: "up", reachability: "unreachable" }],
      failureDetector: { ...failureDetector, doubts: [DOUBT] },
    }));
    expect(code).toBe(1);
    expect(out).toContain("\n    Code: PROCESS_ENDED\n");
    expect(out).toMatch(/ is up and knows 3 members\. 1 problem:\n\n! The process of 10\.0\.0\.8:7337 has ended\.\n/);
    expect(out).toContain("    Start it again, and read its last log lines.\n    What the cluster does: ");
  });
});
