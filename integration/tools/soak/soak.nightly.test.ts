import { describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { findFaultyNetworks } from "../../harness/network/site.ts";
import { soak } from "./lib/soak.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);

describe.skipIf(namespaces === undefined)("a service under load", () => {
  it("loses no call and no state during planned moves, and recovers from faults, for one minute", {
    timeout: 600_000,
  }, async () => {
    const seed = Math.floor(Math.random() * 1e9);
    const lines: string[] = [`seed ${seed}`];
    const result = await soak({ seconds: 60, seed, log: (line) => lines.push(line) }).catch((error: Error) => {
      error.message += `\n${lines.join("\n")}`;
      throw error;
    });
    expect(result.calls).toBeGreaterThan(1_000);
  });
});
