import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { readSwimMessage, SWIM_LIMITS, type SwimMessage } from "../src/index.js";

const NEWS = [
  ["a", 0, 0],
  ["b", 7, 1, ["c", "d"]],
  ["e", 4_294_967_295, 2],
] as const;

const MESSAGES: readonly SwimMessage[] = [
  [0, 1, 2, 3, 1, NEWS],
  [1, 1, 2, []],
  [2, 1, "a", 200.5, 1, NEWS],
  [3, 1, "a", 2, []],
  [4, 1, 0, NEWS],
  [5, NEWS],
];

const many = (count: number, value: unknown) => Array.from({ length: count }, () => value);

describe("received messages", () => {
  it.each(MESSAGES)("a message of kind %i is valid after a round trip through JSON", (...message) => {
    expect(readSwimMessage(JSON.parse(JSON.stringify(message)))).toEqual(message);
  });

  it("extra elements at the end are ignored", () => {
    for (const message of MESSAGES) expect(readSwimMessage([...message, "more"])).toBeDefined();
  });

  it.each([
    ["nothing", undefined],
    ["null", null],
    ["text", "[0,1,2,3,0,[]]"],
    ["an object", { 0: 5, 1: [] }],
    ["an empty array", []],
    ["an unknown kind", [6, []]],
    ["a kind by name", ["ping", 1, 2, 3, 0, []]],
    ["a ping that is too short", [0, 1, 2, 3, 0]],
    ["a negative number", [1, -1, 0, []]],
    ["a fraction instead of a whole number", [1, 1.5, 0, []]],
    ["a number beyond 32 bits", [1, 1, 2 ** 32, []]],
    ["a status that does not exist", [0, 1, 2, 3, 3, []]],
    ["an empty target", [2, 1, "", 200, 0, []]],
    ["a target that is too long", [2, 1, "x".repeat(SWIM_LIMITS.idLength + 1), 200, 0, []]],
    ["a duration that is not a number", [2, 1, "a", Number.NaN, 0, []]],
    ["a flag that is not 0 or 1", [4, 1, true, []]],
    ["updates that are not an array", [5, "a"]],
    ["an update that is not an array", [5, ["a"]]],
    ["an update without an incarnation", [5, [["a", null, 0]]]],
    ["a suspicion with an empty list of suspecters", [5, [["a", 0, 1, []]]]],
    ["a suspicion without suspecters", [5, [["a", 0, 1]]]],
    ["a suspicion with too many suspecters", [5, [["a", 0, 1, many(SWIM_LIMITS.suspecters + 1, "b")]]]],
    ["a suspicion with a suspecter that is not a string", [5, [["a", 0, 1, [1]]]]],
    ["more updates than allowed", [5, many(SWIM_LIMITS.updates + 1, ["a", 0, 0])]],
  ])("%s is rejected", (_what, value) => {
    expect(readSwimMessage(value)).toBeUndefined();
  });

  it("arbitrary values never cause an exception", async () => {
    await fc.assert(fc.property(fc.anything(), (value) => void readSwimMessage(value)));
    const nearly = fc.array(fc.oneof(fc.integer({ min: 0, max: 6 }), fc.string(), fc.array(fc.array(fc.anything()))));
    await fc.assert(fc.property(nearly, (value) => void readSwimMessage(value)));
  });
});
