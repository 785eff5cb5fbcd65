import { describe, expect, it } from "vitest";
import { Program } from "./support/program.ts";

describe("members that have left", () => {
  it("leave little memory behind on a node that uses actors, entities and topics", async () => {
    const program = Program.start("departed-members");
    // The measurement varies by a kilobyte. An entry for the member in each shard takes 30 kB.
    expect(Number(await program.line())).toBeLessThan(3_000);
  });
});
