import { withOptions } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { describe, expect, it } from "vitest";
import { leaveWithin } from "../../../../cluster/test/sides/leave-within.js";
import { diagnosedWorld, LAYOUTS } from "../../support/diagnosed-world.js";
import { Box, StoredWorld } from "../../support/stored-world.js";

const TITLES = [
  ["actor", "a.run()"],
  ["entity", 'box "ada".run()'],
] as const;

describe.each(LAYOUTS)("with %s", (layout) => {
  it.each(TITLES)("the timeout of a call (%s) that is called back names the cycle", async (kind, a) => {
    await using world = await diagnosedWorld(layout);
    const ref = world.refs[kind];
    for (const timeoutMs of [5_000, 60_000]) {
      const call = world.call(withOptions(ref, { timeoutMs }), async () => {
        await sleep(world.clock, 10);
        await world.call(world.bOfOwner, () => world.call(ref, () => {}));
      });
      const { message } = await world.failure(call);
      expect(message).toMatch(/These calls wait for each other: .* query\b.* send\b.* reentrant/);
      expect(message.indexOf("query")).toBeLessThan(message.indexOf("reentrant"));
      expect(message).toContain(`b.run() → ${a} → ${a}`);
      await world.clock.advance(1_000);
    }
  });

  it("the timeouts of two actors that call each other at the same time name the cycle", async () => {
    await using world = await diagnosedWorld(layout);
    const cross = (from: typeof world.b, to: typeof world.b) =>
      world.call(from, () => sleep(world.clock, 100).then(() => to.add())).catch(String);
    const calls = [cross(world.refs.actor, world.bOfOwner), cross(world.b, world.refs.actor)];
    expect(await world.clock.settle(Promise.all(calls))).toEqual([
      expect.stringContaining("each other: a.run() → b.add() → b.run() → a.add() → a.run()."),
      expect.stringContaining("each other: b.run() → a.add() → a.run() → b.add() → b.run()."),
    ]);
    await world.clock.advance(1_000);
  });

  it("a long call that ends at the timeout of an inner call names the chain, and where to set the timeout", async () => {
    await using world = await diagnosedWorld(layout);
    const long = { timeoutMs: 60_000 };
    const inner = () => world.call(world.refs.entity, () => sleep(world.clock, 6_000));
    const middle = () => world.call(withOptions(world.bOfOwner, long), inner);
    const { message } = await world.failure(world.call(withOptions(world.refs.actor, long), middle));
    expect(message).toContain('a.run() → b.run() → box "ada".run(). A call does not inherit');
    expect(message).toContain("{ timeoutMs }) in b.run()");
    await world.clock.advance(2_000);
  });

  it("the timeout of a call that a starting entity calls back points to the hook", async () => {
    await using world = await diagnosedWorld(layout);
    world.onActivate = () => world.call(world.bOfOwner, () => {}).catch(() => {});
    const { message } = await world.failure(world.call(world.b, () => world.refs.entity.add()));
    expect(message).toMatch(/b\.run\(\) → box "ada"\.add\(\).*onActivate.*deadlock/);
    await world.clock.advance(6_000);
  });

  it("a timeout does not blame an inner call that has ended", async () => {
    await using world = await diagnosedWorld(layout);
    const call = world.call(world.refs.actor, async () => {
      await world.call(world.bOfOwner, () => sleep(world.clock, 2_000));
      await sleep(world.clock, 4_000);
    });
    expect(await world.failure(call)).toMatchObject({ code: "TIMED_OUT", message: expect.not.stringContaining("→") });
    await world.clock.advance(2_000);
  });
});

it("a node stops following the calls of a busy class, and follows them again after a timeout", async () => {
  await using world = await diagnosedWorld("one node");
  const { actor } = world.refs;
  const nothing = world.script(() => {});
  await world.clock.settle(Promise.all(Array.from({ length: 1_000 }, () => actor.run(nothing))));
  for (const isNamed of [false, true]) {
    const { message } = await world.failure(world.call(actor, () => actor.run(nothing)));
    expect(message.includes("These calls wait for each other")).toBe(isNamed);
    await world.clock.advance(1_000);
  }
});

it.for([
  ["outer", 5_000],
  ["inner", 1_000],
] as const)(
  "the %s timeout of a call back to a leaving node says that more time does not help",
  async ([, timeoutMs]) => {
    await using world = new StoredWorld({ reentrant: true });
    const [staying, leaving] = [await world.add(), await world.add()];
    entities(staying.system).host(
      "other",
      { actor: Box, handsOverCache: true, store: world.storeOf(staying.system) },
      world,
    );
    const other = entities(leaving.system).proxy("other", Box).get("bob");
    const ada = staying.boxes.get("ada");
    const callBack = () => sleep(world.clock, 2_500).then(() => withOptions(ada, { timeoutMs }).add());
    const failure = world.call(ada, () => world.call(other, callBack)).catch(String);
    await world.clock.advance(1_000);
    await world.clock.settle(leaveWithin(leaving.system, 5_000));
    expect(await failure).toMatch(
      /"ada"\.run\(\) → other "bob"\.run\(\) → box "ada"\.add\(\)\. .*no timeout is long enough/,
    );
  },
);
