import { expect, it } from "vitest";
import { defineDiscovery, merge, type ServiceInstance, sleep } from "../src/index.js";
import { world } from "./support/world.js";

const SELF = { host: "a", port: 9, metadata: { zone: "x" } };
const DRAINED = { ...SELF, metadata: { zone: "x", ready: "false" } };

async function announced(isCreated = false) {
  const { clock } = world();
  const registry = { record: undefined as ServiceInstance | undefined, isDown: false, delaysMs: [] as number[] };
  const steps = {
    async register(self: ServiceInstance) {
      if (registry.isDown) throw new Error("refused");
      const delayMs = registry.delaysMs.shift();
      if (delayMs) await sleep(clock, delayMs);
      registry.record = self;
    },
    renew: async () => registry.record !== undefined,
    async unregister() {
      registry.record = undefined;
    },
  };
  const registration = isCreated ? () => steps : steps;
  const announcement = await defineDiscovery({ name: "test", clock, lookup: async () => [], registration }).announce(
    SELF,
  );
  return { announcement, clock, registry };
}

it("a failed change of ready is repeated, and survives a loss of the record", async () => {
  const { announcement, clock, registry } = await announced();
  registry.isDown = true;
  await expect(announcement.setReady?.(false)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  registry.isDown = false;
  await clock.advance(1_000);
  expect(registry.record).toEqual(DRAINED);
  registry.record = undefined;
  await clock.advance(6_000);
  expect([registry.record, announcement.instance]).toEqual([DRAINED, DRAINED]);
});

it("a slow change of ready overtakes neither a later change nor the withdrawal", async () => {
  const { announcement, clock, registry } = await announced();
  const overlap = async (later: () => unknown) => {
    registry.delaysMs.push(100);
    const first = announcement.setReady?.(true);
    await clock.advance(1);
    await Promise.all([first, later(), clock.advance(200)]);
    return registry.record;
  };
  expect(await overlap(() => announcement.setReady?.(false))).toEqual(DRAINED);
  expect(await overlap(() => announcement[Symbol.asyncDispose]())).toBeUndefined();
  await expect(announcement.setReady?.(true)).rejects.toMatchObject({ code: "DISPOSED" });
});

it("setReady rejects if the adapter cannot change its record", async () => {
  const { announcement } = await announced(true);
  await expect(announcement.setReady?.(false)).rejects.toMatchObject({ code: "MISCONFIGURED" });
});

it("setReady reaches all sources of merge, also one that recovers later", async () => {
  const { a, b, clock, options } = world();
  b.outage = new Error("refused");
  const announcement = await merge([a, b], options).announce(SELF);
  await announcement.setReady?.(false);
  b.outage = undefined;
  await clock.advance(5_000);
  expect([a.listing, b.listing]).toEqual([[DRAINED], [DRAINED]]);
});
