import { expect, it } from "vitest";
import { DOWNING_FRAME, decodeDowning } from "../../src/downing/downing-codec.js";

const decode = (fields: object) =>
  decodeDowning(Buffer.concat([Uint8Array.of(DOWNING_FRAME), Buffer.from(JSON.stringify(fields))]), () =>
    expect.unreachable(),
  );

it.each([
  [{}, "needs a kind"],
  [{ kind: "downings", downings: ["a"] }, "downings must be arrays"],
  [{ kind: "tombstones", ids: [1] }, "node ids must be strings"],
  [{ kind: "rival" }, "a rival needs a node id and a side"],
  [{ kind: "absences", absences: ["a"] }, "absences must be arrays"],
  [{ kind: "down", from: "a", to: "b" }, "node ids must be strings"],
  [{ kind: "record", text: 1 }, "must be a string"],
  [{ kind: "doubt", since: -1 }, "a duration must be 0 or more"],
  [{ kind: "vouch", since: 1, readAgoMs: -1 }, "a duration must be 0 or more"],
])("the downing message %j is refused", (fields, why) => {
  expect(() => decode(fields)).toThrow(why);
});

it("a downing message of a later version is ignored", () => {
  expect(decode({ kind: "later" })).toBeUndefined();
});
