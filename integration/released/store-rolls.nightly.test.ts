import { describe, expect, it } from "vitest";
import { numbersTo } from "../harness/registries/numbers.ts";
import { LAST_RELEASE } from "./releases.ts";
import { type CounterNode, CounterWorld } from "./support/counter-world.ts";
import { findRelease, TODAY } from "./support/released-packages.ts";

const KEYS = numbersTo(20).map((number) => `key-${number}`);

const release = await findRelease(LAST_RELEASE);

describe(`nodes of release ${LAST_RELEASE} and of today on one store`, () => {
  it.for(["leave", "kill"] as const)("lose no write or alarm in an upgrade and a rollback by %s", async (how) => {
    await using world = new CounterWorld(1, "timeoutDowning");
    const { clock } = world.simulated;
    const nodes: CounterNode[] = [];
    for (const number of numbersTo(3)) nodes.push(await world.add(release, `10.0.0.${number}`));
    await clock.advance(10_000);
    await clock.settle(Promise.all(KEYS.map((key, at) => nodes[0]?.counter(key).remind(2_000 * at))));
    const tallies = KEYS.map((key) => ({ key, confirmed: 0, failed: 0 }));
    const callFor = async (ms: number, caller: CounterNode) => {
      for (let left = ms; left > 0; left -= 100) {
        for (const tally of tallies) {
          const adding = caller.counter(tally.key).add(1);
          void adding.then(
            () => tally.confirmed++,
            () => tally.failed++,
          );
        }
        await clock.advance(100);
      }
    };
    for (const packages of [TODAY, release]) {
      for (const [at, { host, system }] of nodes.entries()) {
        const caller = nodes[(at + 1) % nodes.length] as CounterNode;
        if (how === "leave") void system.shutdown();
        else world.kill(system);
        await callFor(5_000, caller);
        nodes[at] = await world.add(packages, host);
        await callFor(3_000, caller);
        await clock.advance(5_000);
      }
    }
    for (const { confirmed, failed, key } of tallies) {
      const count = (await clock.settle((nodes[0] as CounterNode).counter(key).add(0))) - 1_000_000;
      expect(count, key).toBeGreaterThanOrEqual(confirmed);
      expect(count, key).toBeLessThanOrEqual(confirmed + failed);
      expect(failed, key).toBeLessThanOrEqual(how === "leave" ? 0 : confirmed / 10);
    }
  });
});
