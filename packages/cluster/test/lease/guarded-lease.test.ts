import { type ClusterSettings, lease } from "@rollcall/cluster";
import type { HeldLease, Lease } from "@rollcall/core/lease";
import { expect, it } from "vitest";
import { Greeter } from "../../../actors/test/support/greeter.js";
import { Simulation } from "../../../testkit/test/support/simulation.js";

const never = () => new Promise<never>(() => {});

function held(key: string, release: () => Promise<void> = async () => {}): HeldLease {
  return { key, owner: "me", token: 1, lost: new AbortController().signal, release, [Symbol.asyncDispose]: release };
}

/** Nodes with a lease that the program has written, and the warnings that they log. */
function withLease(acquire: Lease["acquire"], more: (settings: ClusterSettings) => void = () => {}) {
  const warnings: string[] = [];
  const configure = (settings: ClusterSettings) => {
    settings.lease = { name: "mine", ttlMs: 1_000, acquire };
    const warn = (details: object, message: string) => warnings.push(`${message}: ${Object(details).err?.message}`);
    settings.logger = { ...settings.logger, warn };
    more(settings);
  };
  return Object.assign(new Simulation({ configure }), { warnings });
}

it.each([
  ["resolves with true", async () => true, "neither a HeldLease nor undefined"],
  ["resolves with null", async () => null, "neither a HeldLease nor undefined"],
  ["never settles", never, "did not respond within 1000 ms"],
])("an acquire that %s is logged, and the first members ask again", async (_, broken, problem) => {
  let isBroken = true;
  await using world = withLease(
    async (key) => (isBroken ? ((await broken()) as never) : held(key)),
    (settings) => {
      settings.formation.lease = true;
    },
  );
  const [a, b] = await world.startMany(2);
  await world.join([b], a);
  await world.clock.advance(5_000);
  const waiting = expect.stringContaining("this node is not up yet");
  expect(world.warnings).toEqual([expect.stringContaining(problem), waiting, waiting]);
  isBroken = false;
  await world.united([a, b]);
});

it("lease() gives up at once although acquire ignores the signal, and a late lease is released", async () => {
  let answer = (_: HeldLease) => {};
  const late = new Promise<HeldLease>((resolve) => {
    answer = resolve;
  });
  await using world = withLease(() => late);
  const giveUp = new AbortController();
  const waiting = lease(await world.start(), "billing", { signal: giveUp.signal }).catch((error) => error);
  giveUp.abort("enough");
  expect(await Promise.race([waiting, world.clock.advance(1)])).toBe("enough");
  const released: string[] = [];
  answer(held("billing", async () => void released.push("billing")));
  await world.clock.advance(1);
  expect(released).toEqual(["billing"]);
});

it("a release that rejects is logged, and fails neither fences nor the program's own release", async () => {
  await using world = withLease(async (key) => held(key, () => Promise.reject(new Error("out of order"))));
  const [a] = await world.form(2);
  await world.clock.settle(a.singleton.host("greeter", Greeter).greet("Ann"));
  await (await world.clock.settle(lease(a, "billing"))).release();
  expect(new Set(world.warnings)).toEqual(new Set(["cannot release a lease; it expires by itself: out of order"]));
});
