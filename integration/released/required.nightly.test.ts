import { describe, expect, it } from "vitest";
import { findRelease } from "./support/released-packages.ts";

const failureOf = (commit: string) => findRelease(commit).catch(String);

const missing = await failureOf("0".repeat(40));
// The first commit of the repository has no script that bundles the packages.
const broken = await failureOf("3603805d");

describe("a test that needs a release", () => {
  it("fails with advice if the clone does not have the commit", () => {
    expect(missing).toEqual(expect.stringMatching(/is required, but this clone .* "git fetch --unshallow"/));
  });

  it("fails with the step that has failed if the release does not build", () => {
    expect(broken).toEqual(expect.stringMatching(/is required, but does not build\..*scripts\/bundle\.ts/s));
  });
});
