import { expect, it } from "vitest";
import { findRelease } from "./support/released-packages.ts";

it("a test that needs a release fails with advice if the clone does not have the commit", async () => {
  await expect(findRelease("0".repeat(40))).rejects.toThrow(/is required, but this clone .* "git fetch --unshallow"/);
});
