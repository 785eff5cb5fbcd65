import { describe, expect, it } from "vitest";
import {
  allCalled,
  allEnded,
  allFound,
  allListen,
  allNotified,
  allUp,
  clusterOf,
  isGone,
  lastNotified,
  lastSeen,
  leaderHosts,
  noneLists,
  oneLeader,
  sawAny,
  sawRemoval,
} from "../../../src/demo/scenario/conditions.js";
import { NodeView, type Sight } from "../../../src/demo/scenario/node-view.js";

const address = (name: string) => `127.0.0.1:${1_000 + name.charCodeAt(0)}`;

/** Nodes that listen and see only themselves. */
function nodes(...names: string[]): NodeView[] {
  return names.map((name) => {
    const view = new NodeView(name, 1);
    view.take({ kind: "listening", address: address(name), incarnation: "00aa" }, 0);
    sees(view, name, "joining");
    return view;
  });
}

function sees(view: NodeView, member: string, what: Sight, at = 0): void {
  const state =
    what === "unreachable"
      ? ({ status: "up", reachability: "unreachable" } as const)
      : ({ status: what, reachability: "reachable" } as const);
  view.take({ kind: "member", member: { address: address(member), ...state } }, at);
}

describe("the conditions of the demo's steps", () => {
  it("allListen names the nodes that are not listening", () => {
    const [a, b] = nodes("A", "B") as [NodeView, NodeView];
    expect(allListen([a, b])).toEqual([]);
    expect(allListen([a, new NodeView("C", 1)])).toEqual(["C is not listening yet"]);
  });

  it("allFound and noneLists check the listings of every node", () => {
    const [a, b] = nodes("A", "B") as [NodeView, NodeView];
    a.take({ kind: "listed", addresses: [address("A"), address("B")] }, 0);
    expect(allFound([a, b])).toEqual(["B has not found A"]);
    b.take({ kind: "listed", addresses: [address("A")] }, 0);
    expect(allFound([a, b])).toEqual([]);
    expect(noneLists([a], b)).toEqual(["the discovery of A still lists B"]);
    a.take({ kind: "listed", addresses: [] }, 0);
    expect(noneLists([a], b)).toEqual([]);
  });

  it("allCalled requires answers from all greeters, and allNotified a notice of each termination", () => {
    const [a, b] = nodes("A", "B") as [NodeView, NodeView];
    a.take({ kind: "called", address: address("B"), answer: "Hello" }, 0);
    expect(allCalled([a, b])).toEqual(["B has no response from the greeter of A"]);
    b.take({ kind: "called", address: address("A"), answer: "Hello" }, 0);
    expect(allCalled([a, b])).toEqual([]);
    expect(allNotified([a], b)).toEqual(["A was not notified that the greeter of B terminated"]);
    a.take({ kind: "watch-fired", address: address("B"), reason: "node-down" }, 7);
    expect(allNotified([a], b)).toEqual([]);
    expect(lastNotified([a], b)).toBe(7);
    expect(allCalled([a, b])).toEqual(["A has no response from the greeter of B"]);
  });

  it("leaderHosts requires the leader alone to host the singleton", () => {
    const [a, b] = nodes("A", "B") as [NodeView, NodeView];
    for (const node of [a, b]) node.take({ kind: "leader", address: address("A") }, 0);
    expect(leaderHosts([a, b])).toEqual(["no node hosts the singleton"]);
    b.take({ kind: "hosts", count: 0 }, 0);
    expect(leaderHosts([a, b])).toEqual(["B hosts the singleton and sees A as the leader"]);
    b.take({ kind: "rests" }, 0);
    a.take({ kind: "hosts", count: 2 }, 0);
    expect(leaderHosts([a, b])).toEqual([]);
  });

  it("allUp requires every node to see every node up, itself included", () => {
    const [a, b] = nodes("A", "B") as [NodeView, NodeView];
    for (const name of ["A", "B"]) sees(a, name, "up");
    expect(allUp([a, b])).toEqual(["B does not see A", "B sees itself joining, not up"]);
    for (const name of ["A", "B"]) sees(b, name, "up");
    expect(allUp([a, b])).toEqual([]);
  });

  it("oneLeader requires all nodes to see the same leader, which is one of them", () => {
    const [a, b, c] = nodes("A", "B", "C") as [NodeView, NodeView, NodeView];
    expect(oneLeader([a, b])).toEqual(["A sees no leader", "B sees no leader"]);
    a.take({ kind: "leader", address: address("A") }, 0);
    expect(oneLeader([a, b])).toEqual(["A sees A as the leader", "B sees no leader"]);
    b.take({ kind: "leader", address: address("A") }, 0);
    expect(oneLeader([a, b])).toEqual([]);
    c.take({ kind: "leader", address: address("A") }, 0);
    expect(oneLeader([b, c])).toEqual([`B sees ${address("A")} as the leader`, `C sees ${address("A")} as the leader`]);
  });

  it("sawRemoval requires one node to have seen every status, and all nodes to have removed the member", () => {
    const [a, b, gone] = nodes("A", "B", "G") as [NodeView, NodeView, NodeView];
    const statuses = ["leaving", "down", "removed"] as const;
    for (const status of ["up", ...statuses] as const) sees(a, "G", status);
    sees(b, "G", "up");
    sees(b, "G", "down");
    expect(sawRemoval([a, b], gone, statuses)).toEqual(["B still sees G down"]);
    expect(clusterOf([a, b], 1)).toEqual(["B sees 2 members, not 1"]);
    sees(b, "G", "removed");
    expect(sawRemoval([a, b], gone, statuses)).toEqual([]);
    expect(sawRemoval([b], gone, statuses)).toEqual(["no node saw G leaving, then down, then removed"]);
    expect(clusterOf([a, b], 1)).toEqual([]);
  });

  it("sawAny accepts a node that saw a later state than unreachable", () => {
    const [a, b, gone] = nodes("A", "B", "G") as [NodeView, NodeView, NodeView];
    const end = ["unreachable", "down", "removed"] as const;
    for (const view of [a, b]) sees(view, "G", "up");
    expect(sawAny([a, b], gone, end)).toEqual(["A does not see G unreachable", "B does not see G unreachable"]);
    for (const what of end) sees(a, "G", what);
    expect(sawAny([a, b], gone, end)).toEqual(["B does not see G unreachable"]);
    sees(b, "G", "down");
    expect(sawAny([a, b], gone, end)).toEqual([]);
    expect(sawRemoval([a, b], gone, end)).toEqual(["B still sees G down"]);
    sees(b, "G", "removed");
    expect(sawRemoval([a, b], gone, end)).toEqual([]);
    expect(sawRemoval([b], gone, end)).toEqual(["no node saw G unreachable, then down, then removed"]);
  });

  it("lastSeen returns when the last node saw a state", () => {
    const [a, b, gone] = nodes("A", "B", "G") as [NodeView, NodeView, NodeView];
    expect(lastSeen([a, b], gone, "unreachable")).toBeUndefined();
    for (const [view, at] of [
      [a, 4],
      [b, 9],
    ] as const) {
      sees(view, "G", "up", 1);
      sees(view, "G", "unreachable", at);
    }
    sees(a, "G", "down", 1_004);
    expect(lastSeen([a, b], gone, "unreachable")).toBe(9);
    expect(lastSeen([a, b], gone, "down")).toBe(1_004);
  });

  it("isGone requires SIGKILL to have ended the process", () => {
    const [a] = nodes("A") as [NodeView];
    expect(isGone(a)).toEqual(["process 1 of A is still running"]);
    a.exited({ code: 1, signal: null });
    expect(isGone(a)).toEqual(["process 1 of A exited before it was killed"]);
    a.exited({ code: null, signal: "SIGKILL" });
    expect(isGone(a)).toEqual([]);
  });

  it("allEnded requires every node to have left and its process to have exited with code 0", () => {
    const [a] = nodes("A") as [NodeView];
    expect(allEnded([a])).toEqual(["A has not left"]);
    a.take({ kind: "ended", reason: "left" }, 0);
    expect(allEnded([a])).toEqual(["A has left, but its process has not exited with code 0"]);
    a.exited({ code: 0, signal: null });
    expect(allEnded([a])).toEqual([]);
    a.exited({ code: null, signal: "SIGKILL" });
    expect(allEnded([a])).not.toEqual([]);
  });
});
