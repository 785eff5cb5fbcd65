import type { ClusterSettings } from "@rollcall/cluster";
import { SimulatedCluster } from "@rollcall/testkit";
import { afterEach, describe, expect, it, vi } from "vitest";

const start = (configure?: (settings: ClusterSettings) => void) =>
  new SimulatedCluster({ backend: true, ...(configure && { configure }) }).start();

afterEach(() => void vi.unstubAllEnvs());

describe("the error of an invalid setting", () => {
  it.each([
    ["ROLLCALL_SECRET", "short", /^ROLLCALL_SECRET is unusable: settings\.secret/],
    ["ROLLCALL_TRANSITION", "soon", /^ROLLCALL_TRANSITION is unusable: settings\.transition/],
  ])("names %s if the value comes from there", async (variable, value, message) => {
    vi.stubEnv(variable, value);
    await expect(start()).rejects.toThrow(message);
  });

  it("names no variable if another setting is invalid", async () => {
    vi.stubEnv("ROLLCALL_SECRET", "a secret that is long enough");
    await expect(start((settings) => void Object.assign(settings.actors, { callTimeoutMs: 0 }))).rejects.toThrow(
      /^settings\.actors\.callTimeoutMs/,
    );
  });
});
