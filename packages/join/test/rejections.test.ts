import { describe, expect, it } from "vitest";
import { REJECTION_PACE } from "../src/index.js";
import { PERMANENT_REJECTIONS } from "../src/rejection-pace.js";
import { A, SchedulerWorld } from "./support/scheduler-world.js";

/** Milliseconds until an endpoint is tried again after a rejection with the code. */
async function retryAfter(code: string, options: ConstructorParameters<typeof SchedulerWorld>[0] = {}) {
  const world = await new SchedulerWorld(options).start(A);
  await world.reject(A, code);
  await world.clock.advance(40_000);
  return (world.joiner.triedAt(A)[1] ?? Number.POSITIVE_INFINITY) - 0;
}

describe("rejections", () => {
  it.each(Object.entries(REJECTION_PACE))("after %s, an endpoint is retried with the %s pace", async (code, pace) => {
    const delay = await retryAfter(code);
    if (pace === "permanent") {
      expect(delay).toBeGreaterThanOrEqual(24_000);
      expect(delay).toBeLessThanOrEqual(36_000);
    } else {
      expect(delay).toBeLessThanOrEqual(60);
    }
  });

  it("an unknown rejection code is retried with the usual backoff", async () => {
    expect(await retryAfter("TRY_LATER")).toBeLessThanOrEqual(60);
  });

  it("permanentCodes decides which codes are retried slowly", async () => {
    const permanentCodes = [...PERMANENT_REJECTIONS, "NOT_ON_THE_GUEST_LIST"];
    const permanentBackoff = { delayMs: () => 12_345 };
    expect(await retryAfter("NOT_ON_THE_GUEST_LIST", { permanentCodes, permanentBackoff })).toBe(12_345);
    expect(await retryAfter("WRONG_SYSTEM", { permanentCodes: [] })).toBeLessThanOrEqual(60);
  });

  it("a rejection is logged as a warning once per code, and long codes and reasons are shortened", async () => {
    const world = await new SchedulerWorld().start(A);
    for (let n = 0; n < 3; n++) {
      await world.reject(A, "X".repeat(1000), "y".repeat(100_000));
      await world.clock.advance(1000);
    }
    const warnings = world.log.filter(({ level }) => level === "warn");
    expect(warnings).toHaveLength(1);
    expect(world.explain(A)?.lastCode).toHaveLength(64);
    expect(world.explain(A)?.lastReason).toHaveLength(600);
  });
});
