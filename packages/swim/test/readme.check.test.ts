import { describe, expect, it } from "vitest";
import { SWIM_PRESETS } from "../src/index.js";

describe("README of swim", () => {
  it("the README gives the maximum size of a message", () => {
    const id = "0123456789abcdef";
    const { confirmations, maxUpdatesPerMessage } = SWIM_PRESETS.lan;
    const update = [id, 4_294_967_295, 1, Array(confirmations + 1).fill(id)];
    const largest = [0, 4_294_967_295, 4_294_967_295, 4_294_967_295, 1, Array(maxUpdatesPerMessage).fill(update)];
    expect(JSON.stringify(largest).length).toBeLessThan(5000);
    expect(JSON.stringify(largest).length).toBeGreaterThan(4000);
    expect(JSON.stringify([0, 12_345, 1, 0, 0, []]).length).toBeLessThanOrEqual(20);
  });
});
