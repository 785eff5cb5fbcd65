import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it, onTestFinished } from "vitest";
import { Box, keysUpTo, StoredWorld } from "../../support/stored-world.js";

const LIMIT_MS = 10_000;
const KINDS = ["alarm", "alarm without a store", "send", "send from another node", "compensation"] as const;
const refuse = () => Promise.reject(new Error("closed"));
const hang = () => new Promise(() => {});

/** Hands no state over, so it can be given up without a store. */
class PlainBox extends Box {}
Object.assign(PlainBox.prototype, { onPassivate: undefined });

async function keyWith(kind: (typeof KINDS)[number]) {
  const world = new StoredWorld({}, { backend: true });
  onTestFinished(() => world[Symbol.asyncDispose]());
  const { clock } = world;
  const system = await world.start();
  const senders = world.host(system);
  const owner = kind === "send from another node" ? await world.start() : system;
  const store = kind !== "alarm without a store";
  const hosted = entities(owner).host(
    "far",
    { actor: PlainBox, hookTimeoutMs: LIMIT_MS, retrySends: true, store },
    world,
  );
  const type = owner === system ? hosted : entities(system).proxy("far", Box);
  const box = type.get("a");
  const handlers = new Map<unknown, () => unknown>();
  world.onAlarm = (_, name) => handlers.get(name)?.();
  world.onSendFailed = (_, { key }) => handlers.get(key)?.();
  await clock.advance(5_000);
  return {
    clock,
    restart: () => clock.settle(type.restart("a", { force: true })),
    async begin(name: string, handler: () => unknown) {
      const other = senders.get(name);
      handlers.set(name, handler);
      if (kind.startsWith("alarm")) await world.run(box, (storage) => storage.setAlarm(name, world.now));
      else if (kind === "compensation")
        await world.run(box, (storage) => storage.send(other).run(world.script(refuse)));
      else await world.run(other, (storage) => storage.send(box).run(world.script(handler)));
    },
    /** Calls the key every 2 s. @returns the share of the calls that got a response at once */
    async poll(forMs: number) {
      let served = 0;
      for (const until = world.now + forMs; world.now < until; await clock.advance(2_000)) {
        const late = world.now + 1_000;
        void Promise.allSettled([box.run(world.script(() => world.now < late && served++))]);
      }
      return (served * 2_000) / forMs;
    },
  };
}

describe.for(KINDS)("a key whose %s hangs", (kind) => {
  it("serves most calls, and finishes the task once that no longer hangs", async () => {
    const { begin, poll } = await keyWith(kind);
    let [isMended, done] = [false, 0];
    await begin("task", () => (isMended ? done++ : hang()));
    expect(await poll(300_000)).toBeGreaterThan(0.7);
    isMended = true;
    await poll(200_000);
    expect(done).toBe(1);
  });

  it("runs other tasks during the pause", async () => {
    const { begin, poll } = await keyWith(kind);
    let [hung, done] = [0, 0];
    await begin("task", () => hung++ === 0 && hang());
    await poll(2 * LIMIT_MS);
    await begin("other", () => done++);
    await poll(2_000);
    expect([hung, done]).toEqual([1, 1]);
  });
});

describe("an alarm that was given up", () => {
  it("keeps its long pause if it throws before its raised limit", async () => {
    const { begin, clock, poll } = await keyWith("alarm");
    await begin("task", () => sleep(clock, 1.9 * LIMIT_MS).then(refuse));
    expect(await poll(200_000)).toBeGreaterThan(0.7);
  });

  it("does not fill the pauses of other hung alarms", async () => {
    const { begin, poll } = await keyWith("alarm");
    for (const name of keysUpTo(4)) {
      await begin(name, hang);
      await poll(1.2 * LIMIT_MS);
    }
    expect(await poll(220_000)).toBeGreaterThan(0.6);
  });

  it("has the first limit and the first pause again after a success", async () => {
    const { begin, poll } = await keyWith("alarm");
    for (let round = 0; round < 2; round++) {
      let runs = 0;
      await begin("task", () => runs++ === 0 && hang());
      expect(await poll(6 * LIMIT_MS)).toBeGreaterThan(0.8);
      expect(runs).toBe(2);
    }
  });

  it("fires within a minute of a restart of its key", async () => {
    const { begin, poll, restart } = await keyWith("alarm");
    let runs = 0;
    await begin("task", () => ++runs < 4 && hang());
    await poll(20 * LIMIT_MS);
    expect(runs).toBe(3);
    await restart();
    await poll(60_000);
    expect(runs).toBe(4);
  });
});
