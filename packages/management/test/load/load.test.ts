import { expect, it } from "vitest";
import { loadFindings } from "../../src/findings/load-findings.js";
import { oldGenerationLimit } from "../../src/load/heap.js";
import type { LoadFigures } from "../../src/reports.js";
import { ManagedCluster } from "../support/world.js";

it.each([900, 4_000])(
  "the first request names a node whose event loop is blocked for %i ms again and again",
  async (ms) => {
    await using world = new ManagedCluster({ backend: true });
    const [a, b, c] = await world.form(3);
    world.manage([a, b, c]);
    await world.clock.advance(5_000);
    for (let passed = 0; passed < 15_000; passed += ms) {
      world.pause(b, ms);
      await world.clock.advance(ms + 20);
    }
    world.pause(b, ms);
    expect((await world.findings(a)).map(({ what }) => what)).toContain(
      `The event loop is blocked or saturated on ${b.cluster.self.address}.`,
    );
    await world.clock.advance(30_000);
    expect((await world.ask(b, "/nodes")).report.nodes[0].load.blocks.count).toBe(0);
  },
);

it.each<[string, Partial<LoadFigures>, string[], string[]]>([
  ["a busy event loop with short turns", { eventLoop: { utilization: 1, turnMs: 10 } }, [], []],
  ["a busy event loop and timeouts", { eventLoop: { utilization: 1, turnMs: 10 } }, ["TIMED_OUT"], ["EVENT_LOOP_SLOW"]],
  ["a busy event loop with long turns", { eventLoop: { utilization: 1, turnMs: 200 } }, [], ["EVENT_LOOP_SLOW"]],
  ["one long block", { blocks: { count: 1, totalMs: 6_000, maxMs: 6_000 } }, [], []],
  ["a heap with room", { heap: { usedBytes: 70, limitBytes: 100 } }, [], []],
  ["a full heap", { heap: { usedBytes: 85, limitBytes: 100 } }, [], ["MEMORY_NEAR_LIMIT"]],
  ["a full container", { containerBytes: 100 }, [], ["MEMORY_NEAR_LIMIT"]],
])("a node with %s is reported only if that does harm", (_, figures, codes, expected) => {
  const node = "orders@10.0.0.1:7337#1";
  const failures = codes.map((code) => ({ code, message: "", agoMs: 0, hasRecovered: false }));
  const methods = [{ actorClass: "Cart", method: "add", calls: 1, errors: 1, meanMs: 0, maxMs: 0, failures }];
  const load = { blocks: { count: 0, totalMs: 0, maxMs: 0 }, ...figures };
  const reports = [
    { node, load, memory: { rssBytes: 97, heapUsedBytes: 99 }, madeCalls: { sinceMs: 0, minutes: [], methods } },
  ];
  const found = loadFindings({ cluster: { self: node, converged: true, members: [] }, reports, leftOut: 0 });
  expect(found.map(({ code }) => code)).toEqual(expected);
});

// Node.js 24 reports a heap_size_limit of 256 MiB with --max-old-space-size=64.
it.each([
  ["", 256],
  ["--max-old-space-size=128 --max_old_space_size=64", 64],
  ["--max-semi-space-size=16", 208],
])("the heap limit with the flags %j leaves out the young generation", (flags, mebibytes) => {
  expect(oldGenerationLimit(flags, 256 * 2 ** 20)).toBe(mebibytes * 2 ** 20);
});
