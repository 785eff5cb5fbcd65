import { describe, expect, it } from "vitest";
import type { Order, StartOrder } from "../../../src/demo/node/messages.js";
import { crashSteps } from "../../../src/demo/scenario/crash.js";
import { NodeView, type Sight } from "../../../src/demo/scenario/node-view.js";
import type { Step } from "../../../src/demo/scenario/step-runner.js";

const START: StartOrder = {
  kind: "start",
  system: "test",
  discovery: { mechanism: "mdns", service: "test", interface: "127.0.0.1", port: 50_000 },
};
const [A, B, C] = ["127.0.0.1:1001", "127.0.0.1:1002", "127.0.0.1:1003"] as const;

/** Three nodes that follow A, and the steps under test. */
class Fixture {
  readonly views = [A, B, C].map((_, index) => new NodeView("ABC"[index] as string, 70 + index));
  readonly orders: Order[] = [];
  readonly crash: Step;
  readonly succession: Step;

  constructor(leader: string | null = A) {
    for (const [index, view] of this.views.entries()) {
      const address = [A, B, C][index] as string;
      view.take({ kind: "listening", address, incarnation: `0${index}` }, 0);
      for (const member of [A, B, C]) this.sees(view, member, "up", 0);
      if (leader !== null) view.take({ kind: "leader", address: leader }, 0);
    }
    const fixture = this;
    const [crash, succession] = crashSteps(
      {
        get alive() {
          return fixture.views.filter((view) => view.isAlive);
        },
        start: (order) => this.#start(order),
        kill: (view) => void view.killed(1_000),
      },
      START,
      [],
    );
    this.crash = crash as Step;
    this.succession = succession as Step;
  }

  sees(view: NodeView, address: string, what: Sight, at: number): void {
    const state =
      what === "unreachable"
        ? ({ status: "up", reachability: "unreachable" } as const)
        : ({ status: what, reachability: "reachable" } as const);
    view.take({ kind: "member", member: { address, ...state } }, at);
  }

  #start(order: Order): NodeView {
    this.orders.push(order);
    const view = new NodeView("D", 80);
    this.views.push(view);
    return view;
  }
}

const missing = (step: Step) => step.goals.flatMap((goal) => goal.missing());
const texts = (step: Step) => step.goals.map(({ text }) => text());

describe("the crash step", () => {
  it("kills a node that is not the leader", () => {
    const fixture = new Fixture(B);
    fixture.crash.act?.();
    expect(fixture.crash.title()).toBe("A is killed before it can leave");
    expect(fixture.views.map(({ killedAt }) => killedAt)).toEqual([1_000, undefined, undefined]);
  });

  it("fails if there is no leader", () => {
    const fixture = new Fixture(null);
    fixture.crash.act?.();
    expect(new Set(missing(fixture.crash))).toEqual(new Set(["no node follows a leader, so none was killed"]));
    fixture.succession.act?.();
    expect(missing(fixture.succession)).toEqual(["no node was killed, so none was replaced"]);
  });

  it("lasts until the other nodes have removed the node, were notified, and its process has ended", () => {
    const fixture = new Fixture();
    const [a, b, c] = fixture.views as [NodeView, NodeView, NodeView];
    fixture.crash.act?.();
    expect(missing(fixture.crash)).toEqual([
      "A does not see B unreachable",
      "C does not see B unreachable",
      "A still sees B up",
      "C still sees B up",
      "A sees 3 members, not 2",
      "C sees 3 members, not 2",
      "A was not notified that the greeter of B terminated",
      "C was not notified that the greeter of B terminated",
      "process 71 of B is still running",
    ]);
    b.exited({ code: null, signal: "SIGKILL" });
    for (const view of [a, c]) for (const what of ["unreachable", "down"] as const) fixture.sees(view, B, what, 2_000);
    expect(missing(fixture.crash)).toContain("A still sees B down");
    for (const view of [a, c]) fixture.sees(view, B, "removed", 2_001);
    for (const view of [a, c]) view.take({ kind: "watch-fired", address: B, reason: "node-down" }, 2_001);
    expect(missing(fixture.crash)).toEqual([]);
  });

  it("reports how long the slowest node took to see each state", () => {
    const fixture = new Fixture();
    const [a, b, c] = fixture.views as [NodeView, NodeView, NodeView];
    fixture.crash.act?.();
    for (const [view, lag] of [
      [a, 0],
      [c, 5],
    ] as const) {
      fixture.sees(view, B, "unreachable", 1_004 + lag);
      fixture.sees(view, B, "down", 2_004 + lag);
      fixture.sees(view, B, "removed", 2_006 + lag);
      view.take({ kind: "watch-fired", address: B, reason: "node-down" }, 2_003 + lag);
    }
    expect(b.isAlive).toBe(false);
    expect(texts(fixture.crash)).toEqual([
      "all other nodes see B unreachable, 9 ms after the kill",
      "all other nodes have seen it down after 1,009 ms, and removed after 1,011 ms",
      "all other nodes were notified that its greeter terminated, after 1,008 ms",
      "the process of B has ended",
    ]);
  });
});

describe("the replacement step", () => {
  it("starts a new process at the same address, which is a new incarnation", () => {
    const fixture = new Fixture();
    fixture.crash.act?.();
    fixture.succession.act?.();
    expect(fixture.orders).toEqual([{ ...START, port: 1_002 }]);
    expect(fixture.succession.title()).toBe("D, a new process, replaces B");
    expect(missing(fixture.succession)).toEqual(["D is not listening yet"]);
    const d = fixture.views.at(-1) as NodeView;
    d.take({ kind: "listening", address: B, incarnation: "03" }, 3_000);
    fixture.sees(d, B, "joining", 3_000);
    expect(missing(fixture.succession)).toEqual([]);
    expect(texts(fixture.succession)).toEqual([
      "D listens at the address of B as a new incarnation: #03 instead of #01",
    ]);
  });

  it("says so if another program uses the port", () => {
    const fixture = new Fixture();
    fixture.crash.act?.();
    fixture.succession.act?.();
    const elsewhere = "127.0.0.1:1009";
    fixture.views.at(-1)?.take({ kind: "listening", address: elsewhere, incarnation: "03" }, 3_000);
    expect(texts(fixture.succession)).toEqual(["D listens on another port, because the port of B is in use"]);
  });
});
