import { SWIM_PRESETS } from "@rollcall/swim";
import { describe, expect, it } from "vitest";
import { detectionTimes } from "../support/detection-times.js";
import { quantile } from "../support/quantile.js";
import { forEachSeed } from "../support/seeds.js";
import { SwimNetwork } from "../support/swim-network.js";

type Preset = keyof typeof SWIM_PRESETS;

describe("a stopped process with open connections", () => {
  it.each<[Preset, number]>([
    ["local", 900],
    ["lan", 3000],
    ["wan", 15_000],
  ])(
    "with five nodes and the preset %s, a stopped process is unreachable everywhere within %i ms in 99 of 100 runs",
    (preset, limit) => {
      const options = { size: 5, options: SWIM_PRESETS[preset] };
      const times = detectionTimes(1000, options, (network) => network.pause(0));
      expect(quantile(times, 0.99)).toBeLessThanOrEqual(limit);
      // At the earliest after a suspicion and a probe, which may have been in progress. Soon after the start, rounds of
      // different nodes differ by up to half of the time-out.
      const { probeIntervalMs, probeTimeoutMs, suspicionMinMs } = SWIM_PRESETS[preset];
      expect(Math.min(...times)).toBeGreaterThanOrEqual(probeIntervalMs + suspicionMinMs - 2 - probeTimeoutMs / 2);
    },
  );

  it.each([2, 3, 10, 30])(
    "among %i nodes, a stopped process is detected on average within SWIM's expectation",
    (size) => {
      const { probeIntervalMs, suspicionMinMs } = SWIM_PRESETS.lan;
      const times = detectionTimes(200, { size }, (network) => network.pause(0));
      const mean = times.reduce((sum, ms) => sum + ms, 0) / times.length;
      // SWIM, section 3.1: the first probe is expected after e / (e − 1) periods. It takes one period itself, and the
      // suspicion follows. The tolerance is for spreading the update.
      const expected = (Math.E / (Math.E - 1)) * probeIntervalMs + probeIntervalMs + suspicionMinMs;
      expect(mean).toBeLessThanOrEqual(1.1 * expected);
    },
  );

  it("a stopped process is detected as quickly if another one is stopped at the same time", () => {
    const times = detectionTimes(500, { size: 5 }, (network) => {
      network.pause(0);
      network.pause(1);
    });
    expect(quantile(times, 0.99)).toBeLessThanOrEqual(4000);
  });
});

describe("a killed process", () => {
  it.each([3, 5, 30])("among %i nodes, a killed process is unreachable everywhere within 25 ms", (size) => {
    const times = detectionTimes(200, { size }, (network) => network.kill(0));
    expect(Math.max(...times)).toBeLessThanOrEqual(25);
  });

  it("a killed process is detected within 25 ms even if one of the helpers is stopped", () => {
    const times = detectionTimes(200, { size: 5 }, (network) => {
      network.pause(1);
      network.kill(0);
    });
    expect(Math.max(...times)).toBeLessThanOrEqual(25);
  });

  it("two killed processes of five are detected within 25 ms", () => {
    const times = detectionTimes(200, { size: 5 }, (network) => {
      network.kill(0);
      network.kill(1);
    });
    expect(Math.max(...times)).toBeLessThanOrEqual(25);
  });

  it("a node that is left alone detects a killed process after a second, without confirmation", () => {
    const times = detectionTimes(100, { size: 2 }, (network) => network.kill(0));
    expect(Math.min(...times)).toBeGreaterThanOrEqual(1000);
    expect(Math.max(...times)).toBeLessThanOrEqual(1050);
    const both = detectionTimes(100, { size: 3 }, (network) => {
      network.kill(0);
      network.kill(1);
    });
    expect(Math.max(...both)).toBeLessThanOrEqual(1050);
  });

  it("a killed process that another incarnation replaces at once is detected as quickly", () => {
    const times = detectionTimes(100, { size: 5 }, (network) => network.kill(0, "replaced"));
    expect(Math.max(...times)).toBeLessThanOrEqual(25);
  });
});

describe("a machine without power", () => {
  it("a machine that loses its power is detected like a stopped process", () => {
    const times = detectionTimes(300, { size: 5 }, (network) => {
      network.cut([0], [1, 2, 3, 4]);
    });
    expect(quantile(times, 0.99)).toBeLessThanOrEqual(3000);
  });
});

describe("a process that continues", () => {
  it("an unreachable process is reachable everywhere within half a second after it continues", () => {
    forEachSeed(50, (seed) => {
      const network = new SwimNetwork({ size: 5, seed });
      network.pause(0);
      network.run(10_000 * (1 + network.random()));
      network.resume(0);
      const took = network.until(() => network.views(0).every((view) => view === "reachable"), 60_000);
      expect(took).toBeLessThanOrEqual(500);
      network.run(20_000);
      // It declares no other member unreachable, although it has not heard from any for so long.
      expect(network.changes.filter(({ observer }) => observer === 0)).toEqual([]);
    });
  });
});
