import type { NodesReport } from "@rollcall/management";
import { describe, expect, it } from "vitest";
import { nodesText } from "../../src/live/output/nodes-text.js";
import { plainPalette } from "../../src/terminal/terminal.js";
import { READ_TOKEN, rollcall, startCluster, withReadToken } from "../support/live-node.js";
import { InteractiveTerminal } from "../support/memory-terminal.js";

describe("rollcall top", () => {
  it("prints all nodes once if the output is no terminal", async () => {
    const { systems, urls } = await startCluster(2);
    const { code, out } = await rollcall(["top", "--url", urls[0]], withReadToken());
    expect(code).toBe(0);
    expect(out).toMatch(/^orders: 2 nodes {3}\S+ leads {3}\d\d:\d\d:\d\d\n\nNODE +STATUS +UPTIME +MEMORY/);
    for (const { cluster } of systems) expect(out).toMatch(new RegExp(`\n${cluster.self.address} +up +\\d+ (s|min)`));
  });

  it.each([
    ["q", "q"],
    ["Ctrl-C", "\u0003"],
  ])("refreshes in place on a terminal, and restores it after %s", async (_, key) => {
    const { urls } = await startCluster(1);
    const terminal = new InteractiveTerminal();
    terminal.env.ROLLCALL_READ_TOKEN = READ_TOKEN;
    const running = rollcall(["top", "--every", "0.5", "--url", urls[0]], terminal);
    await expect.poll(() => terminal.out.split("\u001b[H").length).toBeGreaterThan(2);
    expect([terminal.stdin.isRaw, terminal.out.startsWith("\u001b[?1049h")]).toEqual([true, true]);
    terminal.stdin.type(key);
    expect((await running).code).toBe(0);
    expect([terminal.stdin.isRaw, terminal.out.endsWith("\u001b[?25h\u001b[?1049l")]).toEqual([false, true]);
    expect(terminal.stdin.listenerCount("data")).toBe(0);
  });

  it("names the node on which a method fails", () => {
    const method = { actorClass: "Stock", method: "reserve", calls: 5, errors: 4, meanMs: 2, maxMs: 9 };
    const of = (...methods: (typeof method)[]) => ({ sinceMs: 60_000, minutes: [], methods });
    const nodes = [
      { node: "orders@10.0.0.7:7337#1", calls: of({ ...method, errors: 0 }), madeCalls: of(method) },
      { node: "orders@10.0.0.8:7337#2", calls: of(method), madeCalls: of() },
    ];
    const lines = nodesText({ leftOut: 0, nodes }, new Date(), 80, plainPalette);
    expect(lines).toContain("Stock.reserve has failed on 10.0.0.8:7337 (4 of 5 calls).");
  });

  it("adds up the calls of all nodes, and names those that do not answer", () => {
    const method = { actorClass: "Stock", method: "reserve", calls: 1_000, errors: 1, meanMs: 2, maxMs: 9 };
    const calls = { sinceMs: 60_000, minutes: [], methods: [method] };
    const report: NodesReport = {
      leftOut: 0,
      nodes: [
        { node: "orders@10.0.0.7:7337#1", calls },
        { node: "orders@10.0.0.8:7337#2", calls: { ...calls, methods: [{ ...method, calls: 3_000, meanMs: 6 }] } },
        { node: "orders@10.0.0.9:7337#3", error: { code: "NO_ANSWER", message: "10.0.0.9:7337 did not respond." } },
      ],
    };
    const text = nodesText(report, new Date(), 80, plainPalette).join("\n");
    expect(text).toMatch(/\nStock\.reserve +4,000 +2 +5\.0 ms +9\.0 ms/);
    expect(text).toContain("\n\n10.0.0.9:7337 did not respond.\n");
  });
});
