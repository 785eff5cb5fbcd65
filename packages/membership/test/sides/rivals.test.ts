import * as fc from "fast-check";
import { expect, it } from "vitest";
import type { Side } from "../../src/connections/handshake/handshake-message.js";
import { isLarger } from "../../src/sides/rivals.js";
import { RUNS } from "../support/arbitraries.js";
import { node } from "../support/nodes.js";

const side = (members: number, lowest: number): Side => ({ members, lowest: node(lowest) });
const anySide = fc.tuple(fc.integer({ min: 1, max: 6 }), fc.integer({ min: 1, max: 9 })).map((each) => side(...each));

it("of two clusters the one with more members stays, and of equal ones that with the lowest address", () => {
  expect([isLarger(side(3, 3), side(2, 1)), isLarger(side(2, 1), side(2, 3))]).toEqual([true, true]);
  expect([isLarger(side(2, 1), side(3, 3)), isLarger(side(2, 3), side(2, 1))]).toEqual([false, false]);
});

it("of two clusters exactly one stays, and at least one if both count the same node as theirs", async () => {
  const property = fc.property(anySide, anySide, (us, them) => {
    const staying = Number(isLarger(us, them)) + Number(isLarger(them, us));
    expect(staying).toBeOneOf(us.lowest.id === them.lowest.id ? [1, 2] : [1]);
  });
  await fc.assert(property, RUNS);
});
