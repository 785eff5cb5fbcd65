import { expect, it } from "vitest";
import {
  acquired,
  isHeldBy,
  isLongOverdue,
  ownerOf,
  released,
  renewed,
  tokenOf,
  versionOf,
} from "../src/lease/lease-record.js";

const MICRO_TIME = expect.stringMatching(/^\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{6}Z$/);
const ACQUISITION = { owner: "a", id: "first" };
const TERMS = { key: "room/1", token: 7, ttlMs: 1_001 };

it("an acquisition writes the fields that client-go reads, and keeps those of other programs", () => {
  const metadata = { name: "n", annotations: { other: "kept" } };
  expect(acquired({ metadata }, ACQUISITION, TERMS)).toEqual({
    metadata: {
      name: "n",
      annotations: { other: "kept", "rollcall/key": "room/1", "rollcall/token": "7", "rollcall/acquisition": "first" },
    },
    spec: {
      holderIdentity: "a",
      leaseTransitions: 0,
      leaseDurationSeconds: 2,
      acquireTime: MICRO_TIME,
      renewTime: MICRO_TIME,
    },
  });
  expect(acquired({ metadata, spec: { leaseTransitions: 4 } }, ACQUISITION, TERMS).spec?.leaseTransitions).toBe(5);
});

it("an object is held by one acquisition of one owner, and keeps its token after the release", () => {
  const held = acquired({ metadata: {} }, ACQUISITION, TERMS);
  const asking = [ACQUISITION, { owner: "a", id: "second" }, { owner: "b", id: "first" }];
  expect(asking.map((each) => isHeldBy(renewed(held), each))).toEqual([true, false, false]);
  expect([ownerOf(released(held)), tokenOf(released(held)), tokenOf({ metadata: {} })]).toEqual(["", 7, 0]);
  expect(isHeldBy({ metadata: {}, spec: { holderIdentity: "a" } }, ACQUISITION)).toBe(false);
});

it("the version of an object changes with a renewal and with a new object, and not with a label", () => {
  const object = { metadata: { uid: "1" }, spec: { renewTime: "earlier" } };
  const others = [
    renewed(object),
    { ...object, metadata: { uid: "2" } },
    { ...object, metadata: { uid: "1", labels: { a: "b" } } },
  ];
  expect(others.map((other) => versionOf(other) === versionOf(object))).toEqual([false, false, true]);
});

it.each<[string, number | undefined, (number | undefined)[] | undefined, number | undefined, boolean]>([
  ["both clocks say so", 69, [10, 69], 10, true],
  ["it is exactly three times as old", 70, [70], 10, false],
  ["only the clock of the holder says so", 0, [0, 99], 10, false],
  ["only the clock of the server says so", 99, [0], 10, false],
  ["the server has noted no change", 0, undefined, 10, false],
  ["a change has no time", 0, [undefined], 10, false],
  ["it has no renewTime", undefined, [0], 10, false],
  ["it has no duration", 0, [0], undefined, false],
])("a lease is long overdue only by both clocks: %s", (_, renewedAt, changes, duration, expected) => {
  const timeOf = (seconds: number | undefined) =>
    seconds === undefined ? null : new Date(1_000 * seconds).toISOString();
  const metadata = { managedFields: changes?.map((seconds) => ({ time: timeOf(seconds) })) ?? null };
  const spec = { renewTime: timeOf(renewedAt), leaseDurationSeconds: duration ?? null };
  expect(isLongOverdue({ metadata, spec }, 100)).toBe(expected);
});
