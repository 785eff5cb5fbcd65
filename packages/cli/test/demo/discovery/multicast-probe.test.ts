import { describe, expect, it } from "vitest";
import { probeMulticast } from "../../../src/demo/discovery/multicast-probe.js";

describe("probeMulticast", () => {
  it("returns a port on which multicast works on the loopback interface", async () => {
    expect((await probeMulticast("127.0.0.1")).port).toBeGreaterThan(0);
  });

  it("names the failed operation if no interface has the address", async () => {
    // TEST-NET-1 (RFC 5737) is never assigned.
    await expect(probeMulticast("192.0.2.1")).rejects.toThrow(/addMembership/);
  });
});
