import { entities } from "@rollcall/entities";
import { describe, expect, it, onTestFinished } from "vitest";
import { Box, type Script, StoredWorld } from "../../support/stored-world.js";

const note =
  (word: string): Script =>
  (storage) =>
    storage.set("got", [...(storage.get<string[]>("got") ?? []), word]);
const refuse = () => Promise.reject(new Error("closed"));

/** The box "a" has made these sends to a type that no node hosts yet. Its `onSendFailed` throws. */
async function sent(...scripts: Script[]) {
  const world = new StoredWorld({}, { backend: true });
  onTestFinished(() => world[Symbol.asyncDispose]());
  const { clock } = world;
  const system = await world.start();
  const [boxes, far] = [world.host(system), entities(system).proxy("far", Box)];
  world.onSendFailed = refuse;
  await clock.advance(5_000);
  for (const script of scripts)
    await world.run(boxes.get("a"), (storage) => storage.send(far.get("b")).run(world.script(script)));
  const sends = async () => (await clock.settle(boxes.inspect("a"))).sends;
  const id = `${(await sends())?.[0]?.id}`;
  return {
    world,
    clock,
    boxes,
    far,
    id,
    sends,
    stuck: () => system.cluster.explain().actors?.storage?.stuckSends,
    got: () => world.run(far.get("b"), (storage) => storage.get("got")),
    async hostReceiver() {
      entities(await world.start()).host("far", { actor: Box, handsOverCache: true, store: true }, world);
      await clock.advance(10_000);
    },
    /** Repairs the first send. */
    async repair(name: "dropSend" | "deliverSend") {
      const outcome = await world.outcome(boxes[name]("a", id));
      await clock.advance(500);
      return outcome;
    },
  };
}

describe("dropSend", () => {
  it("drops only the named send when it is repeated, keeps the rest of the record, and is logged", async () => {
    const { boxes, got, hostReceiver, id, repair, world } = await sent(note("one"), note("two"), note("three"));
    await world.run(boxes.get("a"), (storage) => {
      storage.set("cents", 5n);
      storage.setAlarm("ring", world.now + 5_000);
      storage.list("log").append("paid");
    });
    expect([await repair("dropSend"), await repair("dropSend")]).toEqual([true, false]);
    await hostReceiver();
    expect([await got(), world.fired.length]).toEqual([["two", "three"], 1]);
    expect(await world.run(boxes.get("a"), (storage) => [storage.get("cents"), storage.list("log").length])).toEqual([
      5n,
      1,
    ]);
    expect(world.logged).toContainEqual(expect.objectContaining({ repair: "dropSend", send: id, hasApplied: true }));
  });

  it.each(["has no receiver", "was rejected"])("leaves nothing of a send that %s", async (fate) => {
    const { boxes, clock, hostReceiver, repair, stuck, world } = await sent(refuse);
    await world.outcome(boxes.get("a").add());
    if (fate === "was rejected") await hostReceiver();
    await clock.advance(20_000);
    expect([stuck()?.length, await repair("dropSend"), stuck()]).toEqual([1, true, undefined]);
    await clock.advance(20_000);
    expect([world.recordOf("a"), stuck()]).toMatchObject([
      { state: '{"format":1,"migrations":0,"values":{"count":1}}', alarms: [] },
      undefined,
    ]);
  });

  it("keeps the crashes of a worker that the record counts", async () => {
    const { repair, world } = await sent(note("one"));
    const run = { failures: 3, interruptions: 3, nextAt: 0 };
    await world.plant("a", JSON.stringify({ ...JSON.parse(`${world.recordOf("a")?.state}`), run }));
    expect(await repair("dropSend")).toBe(true);
    expect(JSON.parse(world.recordOf("a")?.state ?? "{}")).toMatchObject({ run });
  });

  it("lets later sends pass a send in which the receiver hangs", async () => {
    const { clock, far, got, hostReceiver, repair } = await sent(() => new Promise(() => {}), note("two"));
    await hostReceiver();
    expect(await repair("dropSend")).toBe(true);
    await clock.settle(far.restart("b", { force: true }));
    await clock.advance(20_000);
    expect(await got()).toEqual(["two"]);
  });

  it("ends the crashes of a receiver, to which deliverSend adds only one", async () => {
    let crashes = 0;
    const crash = (): unknown => {
      crashes++;
      world.kill(world.running[1]!);
      return new Promise(() => {});
    };
    const { clock, got, hostReceiver, repair, world } = await sent(crash, note("two"));
    const supervise = async () => {
      for (let turn = 0; turn < 10; turn++) await (world.running.length === 1 ? hostReceiver() : clock.advance(10_000));
      return crashes;
    };
    const before = await supervise();
    expect([await repair("deliverSend"), await supervise()]).toEqual([true, before + 1]);
    expect([await repair("dropSend"), await supervise(), await got()]).toEqual([true, before + 1, ["two"]]);
  });
});

describe("deliverSend", () => {
  it("ends the backoff of a pending send", async () => {
    const { clock, got, hostReceiver, repair, stuck } = await sent(note("one"), note("two"));
    await clock.advance(130_000);
    await hostReceiver();
    expect([await got(), await repair("deliverSend"), await got(), stuck()]).toEqual([
      undefined,
      true,
      ["one", "two"],
      undefined,
    ]);
  });

  it("delivers a rejected send once, also when it is repeated", async () => {
    const { got, hostReceiver, repair, sends, stuck, world } = await sent(refuse, note("two"));
    await hostReceiver();
    world.scripts[world.scripts.indexOf(refuse)] = note("one");
    expect([await repair("deliverSend"), await repair("deliverSend")]).toEqual([true, false]);
    expect([await got(), await sends(), stuck()]).toEqual([["two", "one"], undefined, undefined]);
  });

  it.each(["method has written", "method has called an actor", "onSendFailed has written"])(
    "refuses a rejected send whose %s",
    async (what) => {
      const write = (storage: Parameters<Script>[0]) => {
        storage.set("half", true);
        return storage.flush().then(refuse);
      };
      const call: Script = (_, context) => context.entity<Box>("far", "c").add().then(refuse);
      const isOfHook = what.startsWith("onSendFailed");
      const { hostReceiver, repair, world } = await sent(isOfHook ? refuse : what.endsWith("actor") ? call : write);
      if (isOfHook) world.onSendFailed = write;
      await hostReceiver();
      expect([await repair("deliverSend"), await repair("dropSend")]).toEqual(["INVALID_OPTION", true]);
    },
  );
});

it.each([
  ["dropSend", "is under way"],
  ["dropSend", "has taken effect"],
  ["deliverSend", "is under way"],
  ["deliverSend", "has taken effect"],
] as const)("after %s of a send that %s, each send counts once", async (name, fate) => {
  const slow = Promise.withResolvers<void>();
  const { clock, got, hostReceiver, repair, sends } = await sent(
    (...args) => slow.promise.then(() => note("one")(...args)),
    note("two"),
  );
  await hostReceiver();
  if (fate === "has taken effect") slow.resolve();
  expect(await repair(name)).toBe(true);
  slow.resolve();
  await clock.advance(30_000);
  expect([await got(), await sends()]).toEqual([["one", "two"], undefined]);
});
