import { describe, expect, it } from "vitest";
import { Program } from "./support/program.ts";

describe("calls after a burst that has waited for a store", () => {
  // V8 decides for each literal whether its objects live long: "Memento Mori", https://doi.org/10.1145/2754169.2754181
  it("leave no garbage in the old generation", async () => {
    // It only decides when the young generation has its full size.
    const program = Program.start("after-a-burst", { through: ["env", "NODE_OPTIONS=--max-semi-space-size=4"] });
    // One such literal for each call keeps about 400 bytes.
    expect(Number(await program.line())).toBeLessThan(50);
  });
});
