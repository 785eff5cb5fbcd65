import { expect, it } from "vitest";
import { VirtualClock } from "../../../testkit/src/virtual-clock.js";
import { LastChanges } from "../../src/lease/index.js";

it("a holder is overdue when its record has stayed the same for its whole time", async () => {
  const clock = new VirtualClock();
  const changes = new LastChanges(clock);
  changes.saw("billing", "1", 1_000);
  await clock.advance(900);
  changes.saw("billing", "2", 1_000);
  await clock.advance(900);
  changes.saw("billing", "2", 1_000);
  expect(changes.overdue("billing")).toBeUndefined();
  await clock.advance(100);
  expect(changes.overdue("billing")).toBe("2");
});

it("the memory for keys of other holders is limited", async () => {
  const clock = new VirtualClock();
  const changes = new LastChanges(clock);
  for (let key = 0; key <= 100_000; key++) changes.saw(`${key}`, "1", 1_000);
  await clock.advance(1_000);
  expect([changes.overdue("0"), changes.overdue("1"), changes.overdue("100000")]).toEqual([undefined, "1", "1"]);
});

it("a standby that asks for thousands of keys in turn finds all their holders overdue", async () => {
  const clock = new VirtualClock();
  const changes = new LastChanges(clock);
  const keys = Array.from({ length: 11_000 }, (_, at) => `${at}`);
  expect(keys.every((key) => changes.saw(key, "1", 1_000))).toBe(true);
  await clock.advance(1_000);
  expect(keys.every((key) => !changes.saw(key, "1", 1_000) && changes.overdue(key) === "1")).toBe(true);
});
