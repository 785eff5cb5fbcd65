import { describe, expect, it } from "vitest";
import { startProgram } from "../../harness/processes/start-program.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";

describe("members that have left", () => {
  it("leave little memory behind on a node that uses actors, entities and topics", async () => {
    const program = startProgram(`${import.meta.dirname}/programs/departed-members.ts`);
    // The measurement varies by a kilobyte. An entry for the member in each shard takes 30 kB.
    expect(Number(await program.nextLine(2 * IN_TIME_MS))).toBeLessThan(3_000);
  });
});
