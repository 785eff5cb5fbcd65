import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { expect, it } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";
import { nested } from "../support/nested.js";

/** What the notes can take. A state does not come through a call, which could refuse it. */
let states: readonly unknown[] = [];

class Note extends DistributedActor.with("take", "has") {
  #state: unknown;

  onActivate(state: unknown): void {
    this.#state = state;
  }

  onPassivate(): unknown {
    return this.#state;
  }

  take(index: number): void {
    this.#state = states[index];
  }

  has(): string | undefined {
    return JSON.stringify(this.#state);
  }
}

it.each([1, { state: "other" }, null])(
  "a singleton moves with a state that has %j in the field for alarms",
  async (field) => {
    await using world = new Simulation();
    const [first, second] = await world.form(3);
    const state = { tea: 2, "$rollcall.alarms": field, "$rollcall.store": "x", state: 1 };
    states = [state];
    await world.clock.settle(first.singleton.host("votes", Note).take(0));
    const votes = second.singleton.host("votes", Note);
    await world.clock.advance(3_000);
    await world.clock.settle(first.shutdown());
    expect(await world.clock.settle(votes.has())).toBe(JSON.stringify(state));
  },
);

/** Fails only in the second pass of the encoder, which all states get if one of them has a lone surrogate. */
class Fickle {
  toJSON(): number {
    if (new Error().stack?.includes("withExactStrings")) throw new Error("it was read already");
    return 1;
  }
}

it.each([
  ["has fields called constructor and toJSON", JSON.parse('{"constructor":1,"toJSON":0}')],
  ["has 1700 levels in an object of a class", Object.assign(new (class Document {})(), { body: nested(1_700) })],
  ["fails only beside a lone surrogate", new Fickle()],
  ...[1_000, 1_700, 2_400, 5_000].map((levels): [string, unknown] => [`has ${levels} levels`, nested(levels)]),
])("a state that %s does not take the other states of its shard along", async (_, odd) => {
  await using world = new Simulation();
  const [first, second] = await world.form(3);
  states = ["thanks \ud83d", odd];
  const before = entities(first).host("note", Note);
  // Some of these keys share the shard of the odd one.
  const keys = Array.from({ length: 3_000 }, (_, at) => `user-${at}`);
  await world.clock.settle(Promise.all([...keys.map((key) => before.get(key).take(0)), before.get("odd").take(1)]));
  const after = entities(second).host("note", Note);
  await world.clock.advance(3_000);
  await world.clock.settle(first.shutdown());
  const kept = await world.clock.settle(Promise.all(keys.map((key) => after.get(key).has())));
  expect(new Set(kept)).toEqual(new Set([JSON.stringify(states[0])]));
});

it("a state moves if it has a cycle only in what is not sent", async () => {
  class Ring extends Map<string, object> {
    toJSON(): string[] {
      return [...this.keys()];
    }
  }
  const link: { next?: object } = {};
  link.next = link;
  states = [new Ring([["a", link]])];
  await using world = new Simulation();
  const [first, second] = await world.form(3);
  await world.clock.settle(entities(first).host("note", Note).get("ring").take(0));
  const after = entities(second).host("note", Note);
  await world.clock.advance(3_000);
  await world.clock.settle(first.shutdown());
  expect(await world.clock.settle(after.get("ring").has())).toBe('["a"]');
});
