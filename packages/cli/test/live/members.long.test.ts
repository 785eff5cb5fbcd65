import { hostname } from "node:os";
import type { MembersReport } from "@rollcall/management";
import { describe, expect, it } from "vitest";
import { rollcall, startCluster, startServer, withReadToken } from "../support/live-node.js";

const NODE = "orders@10.0.0.7:7337#1";

function report(changes: Partial<MembersReport["members"][number]> = {}): MembersReport {
  const usual = { status: "up", reachability: "reachable", isLeader: false, isSelf: false } as const;
  return {
    self: NODE,
    leader: NODE,
    converged: true,
    members: [
      { ...usual, node: NODE, address: "10.0.0.7:7337", isLeader: true, isSelf: true },
      { ...usual, node: "orders@10.0.0.8:7337#2", address: "10.0.0.8:7337", ...changes },
    ],
  };
}

/** A management with these members, and without reports of nodes. */
function serve(...members: object[]): Promise<string> {
  const next = () => (members.length > 1 ? members.shift() : members[0]);
  return startServer(({ url }, response) =>
    response.end(JSON.stringify(url === "/nodes" ? { nodes: [], leftOut: 0 } : next())),
  );
}

describe("rollcall members", () => {
  it("prints the members of a cluster in 80 columns, and exits with 0", async () => {
    const { systems, urls } = await startCluster(2);
    const { code, out, err } = await rollcall(["members", "--url", urls[0]], withReadToken());
    expect([code, err]).toEqual([0, ""]);
    expect(out).toMatch(/^orders has 2 members\.\n\n {2}ADDRESS +STATUS {2}REACHABILITY\n/);
    for (const { cluster } of systems) expect(out).toContain(`  ${cluster.self.address}  up      reachable`);
    expect(out.split(`pid ${process.pid} on ${hostname()}\n`)).toHaveLength(3);
    expect(out).toMatch(/\n\nNothing is wrong\.\n$/);
    expect(Math.max(...out.split("\n").map((line) => line.length))).toBeLessThanOrEqual(80);
  });

  it("prints the roles, the zone and the version of members that have them", async () => {
    const members = report({ attributes: { roles: ["worker"], zone: "eu-1", version: "1.4.2" } });
    const { out } = await rollcall(["members", "--url", await serve(members)]);
    expect(out).toMatch(/10\.0\.0\.8:7337 +up +reachable +worker, eu-1, version 1\.4\.2\n/);
  });

  it("prints one document with --json", async () => {
    const { systems, urls } = await startCluster(1);
    const { out } = await rollcall(["members", "--json", "--url", urls[0]], withReadToken());
    expect(JSON.parse(out)).toMatchObject({ self: String(systems[0].cluster.self), members: [{}], problems: [] });
  });

  it.each([
    [report({ reachability: "unreachable" }), "10.0.0.8:7337 is unreachable."],
    [report({ status: "down", reachability: "unreachable" }), "10.0.0.8:7337 is down."],
    [{ ...report(), leader: undefined }, "No member leads."],
    [{ ...report(), members: [] }, "This node is no longer a member."],
  ])("says what --wait has waited for in vain, and exits with 1", async (members, problem) => {
    const { code, out } = await rollcall(["members", "--wait", "1", "--timeout", "0", "--url", await serve(members)]);
    expect([code, out]).toEqual([1, expect.stringContaining(`\n! ${problem}\n`)]);
    expect(out).toMatch(/\nrollcall explain says why, and what to do\.\n$/);
  });

  it("reports a lost member as rollcall explain does, which does not fail --wait", async () => {
    const { systems, urls } = await startCluster(2);
    const { self } = (systems[1] ?? systems[0]).cluster;
    systems[0].cluster.down(self);
    await expect.poll(() => systems[0].cluster.membership.size).toBe(1);
    const ask = (...args: string[]) => rollcall([...args, "--url", urls[0]], withReadToken());
    const out = expect.stringContaining(`! ${self.address} was downed at`);
    expect(await ask("members")).toMatchObject({ code: 1, out });
    expect(await ask("explain")).toMatchObject({ code: 1, out });
    expect(await ask("members", "--wait", "1")).toMatchObject({ code: 0, out });
  });

  it("waits until enough members are up, or the time is over", async () => {
    const url = await serve(report({ status: "joining" }), report({ status: "joining" }), report());
    const { code, out } = await rollcall(["members", "--wait", "2", "--url", url]);
    expect([code, out]).toEqual([0, expect.not.stringContaining("joining")]);
    const late = await rollcall(["members", "--wait", "3", "--timeout", "0", "--url", url]);
    expect(late).toMatchObject({ code: 1, out: expect.stringContaining("! Only 2 of 3 members are up.") });
  });

  it("prints no control character of other nodes, as text and as JSON", async () => {
    const url = await serve(report({ address: "\u001b[2J\u009b31m\u202e\r\nfake" }));
    const text = await rollcall(["members", "--url", url]);
    expect(text.out).toContain("\\u001b[2J\\u009b31m\\u202e\\u000d\\u000afake");
    const json = await rollcall(["members", "--json", "--url", url]);
    for (const { out } of [text, json]) expect(out.replaceAll("\n", "")).not.toMatch(/[\p{Cc}\p{Cf}]/u);
  });
});
