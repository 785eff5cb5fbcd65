import { describe, expect, it } from "vitest";
import { startProgram } from "../../harness/processes/start-program.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";

describe("calls after a burst that has waited for a store", () => {
  // V8 decides for each literal whether its objects live long: "Memento Mori", https://doi.org/10.1145/2754169.2754181
  it("leave no garbage in the old generation", async () => {
    // It only decides when the young generation has its full size.
    const program = startProgram(`${import.meta.dirname}/programs/after-a-burst.ts`, {
      flags: ["--max-semi-space-size=4"],
    });
    // One such literal for each call keeps about 400 bytes.
    expect(Number(await program.nextLine(2 * IN_TIME_MS))).toBeLessThan(50);
  });
});
