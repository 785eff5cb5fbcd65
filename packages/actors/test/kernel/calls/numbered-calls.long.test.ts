import { seededRandom } from "@rollcall/testkit";
import { expect, test } from "vitest";
import { UniqueNode } from "../../../../membership/src/members/node.js";
import { NumberedCalls } from "../../../src/kernel/calls/numbered-calls.js";
import { PendingCall } from "../../../src/kernel/calls/pending-calls.js";
import { ActorId } from "../../../src/kernel/definition/reference.js";

const TO = new ActorId(new UniqueNode("orders", "10.0.0.1", 7337, "00000000000000aa"), "desk");

function call(number: number): PendingCall {
  const [resolve, reject] = [() => {}, () => {}];
  return new PendingCall(number, TO, "place", resolve, reject, { expiresAt: 0 });
}

function numbers(calls: NumberedCalls<PendingCall>): number[] {
  return [...calls].map(({ number }) => number);
}

test.each([1, 2, 3, 4, 5, 6, 7, 8])("NumberedCalls behaves like a map in the order of its numbers; seed %i", (seed) => {
  const random = seededRandom(seed);
  const calls = new NumberedCalls<PendingCall>();
  const model = new Map<number, PendingCall>();
  // Some seeds keep few calls, others more than the ring holds at first.
  const many = 10 ** (1 + (seed % 3));
  for (let step = 0; step < 5_000; step++) {
    if (model.size < many && random() < 0.6) {
      const added = call(calls.last + 1);
      calls.add(added);
      model.set(added.number, added);
    } else {
      // Usually one of the oldest calls, sometimes any call, sometimes one that does not exist.
      const choice = random();
      const held = [...model.keys()];
      const reach = choice < 0.7 ? Math.min(3, held.length) : held.length;
      const number = choice < 0.9 ? (held[Math.floor(random() * reach)] ?? 0) : step * 7;
      expect(calls.take(number)).toBe(model.get(number));
      model.delete(number);
    }
    expect(calls.size).toBe(model.size);
    if (step % 100 === 0) expect(numbers(calls)).toEqual([...model.keys()]);
  }
  expect(numbers(calls)).toEqual([...model.keys()]);
});

test("a call that is overtaken by all others is kept, and comes first", () => {
  const calls = new NumberedCalls<PendingCall>();
  calls.add(call(1));
  for (let number = 2; number < 10_000; number++) {
    calls.add(call(number));
    if (number % 1_000 !== 0) calls.take(number);
  }
  expect(numbers(calls)).toEqual([1, 1_000, 2_000, 3_000, 4_000, 5_000, 6_000, 7_000, 8_000, 9_000]);
  expect(calls.take(1)?.number).toBe(1);
  expect(calls.take(1)).toBeUndefined();
  expect(numbers(calls)[0]).toBe(1_000);
});

test("calls can be removed during an iteration", () => {
  const calls = new NumberedCalls<PendingCall>();
  for (let number = 1; number <= 500; number++) calls.add(call(number));
  const seen: number[] = [];
  for (const { number } of calls) {
    seen.push(number);
    calls.take(number);
  }
  expect(seen).toHaveLength(500);
  expect(calls.size).toBe(0);
  expect(numbers(calls)).toEqual([]);
});

test("a number that was never used has no call, however large it is", () => {
  const calls = new NumberedCalls<PendingCall>();
  calls.add(call(1));
  for (const number of [0, 2, 65, 2 ** 32 + 1, Number.MAX_SAFE_INTEGER]) expect(calls.take(number)).toBeUndefined();
  expect(calls.size).toBe(1);
});

test("NumberedCalls keeps calls whose numbers have gaps of any size", () => {
  const calls = new NumberedCalls<{ readonly number: number }>();
  const all = [...Array.from({ length: 40 }, (_, at) => at + 1), 1_025, 4_097, 4_098];
  for (const number of all) calls.add({ number });
  expect(all.map((number) => calls.take(number)?.number)).toEqual(all);
});
