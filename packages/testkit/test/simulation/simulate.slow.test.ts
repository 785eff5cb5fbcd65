import {
  type ClusterSettings,
  type ClusterSystem,
  type DowningStrategy,
  keepMajority,
  keepOldest,
  noDowning,
  staticQuorum,
} from "@rollcall/cluster";
import { describe, expect, it } from "vitest";
import type { Invariant } from "../../src/simulation/invariant.js";
import { simulate } from "../../src/simulation/simulate.js";
import { SimulationFailure } from "../../src/simulation/simulation-failure.js";

const failureOf = async (running: Promise<unknown>): Promise<SimulationFailure> => {
  const error = await running.then(
    () => undefined,
    (thrown: unknown) => thrown,
  );
  if (error instanceof SimulationFailure) return error;
  throw error ?? new Error("the simulation did not fail");
};

describe("simulate", () => {
  it("finds no violation for the first seeds", async () => {
    for (let seed = 1; seed <= 8; seed++) {
      const { frames, virtualMs, agreedAfterMs } = await simulate({ seed });
      expect(frames).toBeGreaterThan(0);
      expect(virtualMs).toBeGreaterThan(10_000);
      expect(agreedAfterMs).toBeLessThan(120_000);
    }
  });

  it.each([
    [774, "a node that lost power right after a handshake kept its connection open forever"],
    [994, "other nodes kept such a connection open"],
    [6_958, "a late message of a removed node made a dead node a member"],
    [4_588, "a node that was up shut down although it could have continued alone"],
    [19_763, "a node that was alone before it was up waited for a dead node that no leader downed"],
    [47_879, "a node that was alone before it was up waited for a dead node that had been up"],
    [39_223, "two merging clusters both kept a singleton, because both knew the same node"],
    [59_297, "a partition during the first start led to two clusters"],
    [88_174, "a process that was paused during the first start formed its own cluster"],
    [2_659, "a leaving node said that it had refused calls which it had handled"],
    [51_490, "a second cluster formed after the first one had shut down"],
  ])("finds no violation for seed %i, with which formerly %s", async (seed) => {
    expect((await simulate({ seed, plannedMoves: false, shrinkAttempts: 0 })).agreedAfterMs).toBeDefined();
  });

  it("finds no violation in a cluster of 40 nodes", async () => {
    const { about } = await simulate({ seed: 1, nodes: 40, steps: 15 });
    expect(about).toContain("40 nodes");
  });

  it("produces the same frames with the same seed, and different ones with another seed", async () => {
    const traces = [];
    for (const seed of [3, 3, 4]) traces.push((await simulate({ seed })).trace);
    expect(traces[0]).toBe(traces[1]);
    expect(traces[0]).not.toBe(traces[2]);
  });

  it("produces the same frames with the same seed if nodes have a secret", async () => {
    const configure = (settings: ClusterSettings) => {
      settings.secret = "shared by every node of the scenario";
    };
    const traces = [];
    for (const given of [{ configure }, { configure }, {}]) traces.push((await simulate({ seed: 3, ...given })).trace);
    expect(traces[0]).toBe(traces[1]);
    expect(traces[0]).not.toBe(traces[2]);
  });

  it("uses the requested number of nodes and operations", async () => {
    const { about, operations } = await simulate({ seed: 2, nodes: [3, 3], steps: 5 });
    expect(about).toContain("3 nodes");
    expect(operations.filter(({ kind }) => kind !== "start").length).toBeLessThanOrEqual(5);
  });

  it("reports the seed, the violation and the relevant operations, which reproduce it", async () => {
    // An invariant that does not hold.
    const noDeaths = (): Invariant => ({
      name: "no node dies",
      onEvent: (event) =>
        event.kind === "membership" && event.to === "down" ? `${event.member.node.host} died` : undefined,
    });
    const invariants = () => [noDeaths()];
    const failure = await failureOf(simulate({ seed: 1, invariants }));
    expect(failure.violation.invariant).toBe("no node dies");
    expect(failure.message).toContain(
      'Seed 1 (5 nodes with planned moves, keep-majority) violates the invariant "no node dies".',
    );
    expect(failure.message).toMatch(/After \d+ virtual ms: 10\.0\.0\.\d died/);
    // One node has to see another one die.
    expect(failure.operations.length).toBeLessThanOrEqual(4);
    for (const operation of failure.operations) expect(failure.message).toContain(JSON.stringify(operation));
    const again = await failureOf(simulate({ seed: 1, operations: failure.operations, invariants, shrinkAttempts: 0 }));
    expect(again.violation).toEqual(failure.violation);
  });

  it("applies custom settings, calls onStart for every node, and checks custom invariants", async () => {
    const started: ClusterSystem[] = [];
    let seen = 0;
    let atRest = 0;
    await simulate({
      seed: 5,
      configure: (settings) => {
        settings.gossip.intervalMs = 500;
      },
      onStart: (system) => started.push(system),
      invariants: () => [
        {
          name: "onStart was called for every running node",
          check(scene) {
            seen++;
            if (scene.atRest) atRest++;
            return scene.running.every((system) => started.includes(system)) ? undefined : "one is missing";
          },
        },
      ],
    });
    expect(started.length).toBeGreaterThan(2);
    expect(seen).toBeGreaterThan(25);
    expect(atRest).toBe(1);
  });

  // The built-in invariant allows these strategies to down a whole side of a partition after any fault.
  it.each<DowningStrategy>([keepMajority(), keepOldest(), staticQuorum({ size: 3 })])(
    "sees only the killed node down, with $name",
    async (downing) => {
      const starts = [0, 1, 2, 3, 4].map((node) => ({ kind: "start", node, thenMs: node < 4 ? 0 : 10_000 }) as const);
      const down = new Set<string>();
      const onlyTheKilled = (): Invariant => ({
        name: "only that node is ever down",
        onEvent(event, _, { atRest }) {
          // At the end, all nodes leave.
          if (atRest || event.kind !== "membership" || event.to !== "down") return undefined;
          const { host } = event.member.node;
          down.add(host);
          return host === "10.0.0.4" ? undefined : `${host} is down`;
        },
      });
      await simulate({
        seed: 1,
        nodes: 5,
        operations: [...starts, { kind: "kill", node: 3, thenMs: 10_000 }],
        configure: (settings) => {
          settings.downing = downing;
        },
        invariants: () => [onlyTheKilled()],
        shrinkAttempts: 0,
      });
      expect([...down]).toEqual(["10.0.0.4"]);
    },
  );

  it("fails if dead nodes are never downed, unless downsTheDead is set", async () => {
    const options = {
      seed: 1,
      operations: [
        { kind: "start", node: 0, thenMs: 100 },
        { kind: "start", node: 1, thenMs: 100 },
        { kind: "start", node: 2, thenMs: 3_000 },
        { kind: "kill", node: 1, thenMs: 3_000 },
      ] as const,
      configure: (settings: { downing: ReturnType<typeof noDowning> }) => {
        settings.downing = noDowning();
      },
      agreeWithinMs: 20_000,
      shrinkAttempts: 0,
    };
    const failure = await failureOf(simulate(options));
    expect(failure.violation.invariant).toBe("all nodes agree in time");
    await simulate({ ...options, downsTheDead: true });
  });

  it("fails instead of hanging or crashing if a custom invariant throws", async () => {
    const throwing = simulate({
      seed: 1,
      shrinkAttempts: 0,
      invariants: () => [
        {
          name: "mine",
          check: () => {
            throw new Error("a bug in the invariant");
          },
        },
      ],
    });
    const failure = await failureOf(throwing);
    expect(failure.violation.invariant).toBe("nothing throws");
    expect(failure.message).toContain("a bug in the invariant");
  });
});
