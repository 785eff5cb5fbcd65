import { expect, it } from "vitest";
import { callFindings } from "../../src/findings/failing-calls.js";
import type { MethodFigures } from "../../src/reports.js";

it("a method that throws is reported with the node and the version on which it throws", () => {
  const [old, canary] = ["orders@10.0.0.7:7337#1", "orders@10.0.0.8:7337#2"];
  const method = { actorClass: "Stock", method: "reserve", calls: 5, errors: 4, meanMs: 2, maxMs: 9 };
  const failures = [{ code: "REMOTE_ERROR", message: "broken", agoMs: 0, hasRecovered: false }] as const;
  const of = (...methods: MethodFigures[]) => ({ sinceMs: 60_000, minutes: [], methods });
  const usual = { address: "", status: "up", reachability: "reachable", isLeader: false, isSelf: false } as const;
  const members = [old, canary].map((node, at) => ({
    ...usual,
    node,
    attributes: { roles: [], version: `${at + 1}` },
  }));
  const reports = [
    { node: old, calls: of({ ...method, errors: 0 }), madeCalls: of({ ...method, failures }) },
    { node: canary, calls: of(method), madeCalls: of() },
  ];
  const [finding] = callFindings({
    cluster: { self: old, leader: old, converged: true, members },
    reports,
    leftOut: 0,
  });
  expect(finding?.more).toContain("Stock.reserve has failed on 10.0.0.8:7337 (version 2, 4 of 5 calls).");
});
