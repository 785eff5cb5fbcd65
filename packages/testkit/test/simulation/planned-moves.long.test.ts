import type { ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import { seededRandom } from "../../src/seeded-random.js";
import { generatePlannedMoves, mixInPlannedMoves } from "../../src/simulation/generate-planned-moves.js";
import type { Operation } from "../../src/simulation/operation.js";
import { simulate } from "../../src/simulation/simulate.js";

const KINDS = ["rolling-restart", "scale-down", "scale-up"];

describe("planned moves", () => {
  it("include every kind and refer only to existing nodes", () => {
    const kinds = new Set<string>();
    for (let seed = 1; seed <= 50; seed++) {
      const random = seededRandom(seed);
      const { opening, operations } = generatePlannedMoves(random, { nodes: 5, steps: 8, startsTogether: true });
      expect(operations).toHaveLength(8);
      for (const operation of [...opening, ...operations]) {
        kinds.add(operation.kind);
        expect("nodes" in operation && operation.nodes.every((node) => node < 5)).toBe(true);
      }
    }
    expect([...kinds].sort()).toEqual(KINDS);
  });

  it("are inserted after the first starts without changing the other operations", () => {
    const start: Operation = { kind: "start", node: 0, thenMs: 0 };
    const faults: Operation[] = [start, start, { kind: "kill", node: 0, thenMs: 0 }, { kind: "heal", thenMs: 0 }];
    for (let seed = 1; seed <= 50; seed++) {
      const mixed = mixInPlannedMoves(faults, 3, seededRandom(seed));
      expect(mixed.slice(0, 2)).toEqual([start, start]);
      expect(mixed.filter(({ kind }) => !KINDS.includes(kind))).toEqual(faults);
      expect(mixed.length).toBeGreaterThan(faults.length);
    }
  });

  it("restart nodes one after the other and never stop the last node that is up", async () => {
    const started: string[] = [];
    let fewest = Number.POSITIVE_INFINITY;
    const isUp = ({ cluster }: ClusterSystem) => cluster.membership.get(cluster.self.id)?.status === "up";
    const { operations } = await simulate({
      seed: 1,
      nodes: 3,
      plannedMoves: true,
      operations: [
        { kind: "scale-up", nodes: [0, 1, 2], withinMs: 0, thenMs: 3_000 },
        { kind: "rolling-restart", nodes: [0, 1, 2], thenMs: 10_000 },
        { kind: "scale-down", nodes: [0, 1, 2], withinMs: 0, thenMs: 10_000 },
      ],
      onStart: ({ cluster }) => started.push(cluster.self.host),
      invariants: () => [
        {
          name: "one node is up",
          check({ cluster, running }) {
            if (cluster.clock.now() > 6_000) fewest = Math.min(fewest, running.filter(isUp).length);
            return undefined;
          },
        },
      ],
    });
    expect(operations).toHaveLength(3);
    expect(started.slice(-3)).toEqual(["10.0.0.1", "10.0.0.2", "10.0.0.3"]);
    expect(fewest).toBe(1);
  });

  it("appear in the trace line by line", async () => {
    const lines: string[] = [];
    await simulate({ seed: 1, nodes: 3, steps: 2, plannedMoves: true, onTrace: (line) => lines.push(line) });
    expect(lines[0]).toMatch(/^ +0\.0 {2}nodes [\d ]+ start within \d+ ms, then \d+ ms$/);
    expect(lines.join("\n")).toMatch(/^ +[\d.]+ {4}10\.0\.0\.\d activates the singleton with no state$/m);
  });
});
