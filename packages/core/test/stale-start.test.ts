import { expect, it } from "vitest";
import { DiscoveryError, defineDiscovery, formatEndpoint, sleep } from "../src/index.js";
import { world } from "./support/world.js";

it.for([
  { code: "UNAVAILABLE", afterMs: 0, stale: ["a:1"], first: ["a:1 at 0"] },
  { code: "TIMED_OUT", afterMs: 2_900, stale: ["a:1"], first: ["a:1 at 2000"] },
  { code: "UNAVAILABLE", afterMs: 0, stale: [], first: [] },
  { code: "FORBIDDEN", afterMs: 0, stale: ["a:1"], first: [] },
] as const)(
  "a first session that fails with $code after $afterMs ms yields $first of $stale",
  async ({ afterMs, code, first, stale }) => {
    const { clock } = world();
    const discovery = defineDiscovery({
      name: "plugin",
      clock,
      lookup: () => sleep(clock, afterMs).then(() => Promise.reject(new DiscoveryError(code, "no leader"))),
      staleLookup: async () => stale,
    });
    const session = async () => {
      const seen: string[] = [];
      const read = async () => {
        for await (const listing of discovery.subscribe())
          seen.push(`${listing.map(formatEndpoint)} at ${clock.now()}`);
      };
      await expect(clock.settle(read())).rejects.toThrow("no leader");
      return seen;
    };
    expect([await session(), await session()]).toEqual([first, []]);
  },
);
