import { expect, it } from "vitest";
import type { ClusterRecord } from "../../src/record/cluster-record.js";
import { Succession, type SuccessionContext } from "../../src/record/rules/succession.js";

const promise = { withinMs: 7_000, withoutRegistry: "suspend" };
const previous = { id: "old", host: "10.0.0.1", port: 7337, places: ["here"], promise };

/** What a new process says while the previous cluster does not respond. */
function reasonOf(places: string[]): string | undefined {
  const record = { arbiter: "record", revision: 1, members: [previous] } as unknown as ClusterRecord;
  const own = { ...previous, id: "new", port: 7338, places };
  const accusations = { readableAt: () => Infinity };
  const context = { own, side: new Set(), view: {}, emit() {}, accusations, health: {} };
  const succession = new Succession(context as unknown as SuccessionContext);
  succession.next(record, undefined, 0);
  return succession.describe(record, 1_000);
}

it("a node that cannot identify its machine gives that as the reason why it waits for the previous cluster", () => {
  expect(reasonOf([])).toMatch(/cannot identify its machine.*read \/proc/);
  expect(reasonOf(["elsewhere"])).toMatch(/does not respond. It may be cut off/);
});
