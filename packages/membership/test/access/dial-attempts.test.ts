import { describe, expect, it } from "vitest";
import { type Credential, NOTHING } from "../../src/access/credentials.js";
import { DialAttempts } from "../../src/access/dial-attempts.js";
import type { RejectionCode } from "../../src/connections/handshake/handshake-message.js";

const CREDENTIALS: Credential[] = [NOTHING, { ...NOTHING, authentication: { ...NOTHING.authentication } }];

/** The attempts of a dial that is always refused: the credential, whether it announces a fallback, and what follows. */
function refusedWith(code: RejectionCode, hasRecord: boolean): unknown[] {
  const attempts = new DialAttempts(hasRecord);
  const steps: unknown[] = [];
  for (;;) {
    const step = [CREDENTIALS.indexOf(attempts.begin(CREDENTIALS)), attempts.hasFallback, attempts.refused(code)];
    steps.push(step);
    if (step[2] === "none") return steps;
  }
}

describe("a dial", () => {
  it("tries each credential, reads the access record once, and tries each credential again", () => {
    expect(refusedWith("UNAUTHENTICATED", true)).toEqual([
      [0, true, "next-credential"],
      [1, true, "read-record"],
      [0, true, "next-credential"],
      [1, false, "none"],
    ]);
  });

  it("tries each credential only once if the node has no access record", () => {
    expect(refusedWith("UNAUTHENTICATED", false)).toEqual([
      [0, true, "next-credential"],
      [1, false, "none"],
    ]);
  });

  it.each(["UNVERIFIED", "WRONG_CLUSTER"] as const)("reads the record after %s, and keeps its credential", (code) => {
    expect(refusedWith(code, true)).toEqual([
      [0, true, "read-record"],
      [0, true, "none"],
    ]);
  });

  it("ends at a refusal that no credential or record can change", () => {
    expect(refusedWith("TOMBSTONED", true)).toEqual([[0, true, "none"]]);
  });
});
