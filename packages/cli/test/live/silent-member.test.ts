import { expect, it, vi } from "vitest";
import { rollcall, startCluster, withToken } from "../support/live-node.js";

it("a member that is suspected for seconds is listed as not responding, and is downed without --force", async () => {
  const { systems, urls } = await startCluster(2);
  const [{ cluster }, other] = systems;
  const { address = "", id = "" } = other?.cluster.self ?? {};
  const explanation = cluster.explain();
  const doubt = { id, incarnation: 0, sinceMs: 3_000, suspectedBy: [], disconnected: false };
  const doubts = [{ ...doubt, reachability: "suspect", because: "refused" } as const];
  const failureDetector = { ...explanation.failureDetector, doubts };
  vi.spyOn(cluster, "explain").mockReturnValue({ ...explanation, failureDetector });
  const listed = await rollcall(["members", "--wait", "2", "--timeout", "0", "--url", urls[0]], withToken());
  expect(listed).toMatchObject({ code: 1, out: expect.stringMatching(/up +not responding/) });
  const downed = await rollcall(["down", address, "--yes", "--url", urls[0]], withToken());
  expect(downed).toMatchObject({ code: 0, out: `${address} is down.\n` });
});
