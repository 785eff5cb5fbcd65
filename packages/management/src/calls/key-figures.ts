import { entityOf, type OperatedType } from "@rollcall/cluster/internal";
import type { KeyFigure, TypeKeys } from "../reports.js";
import type { CallRecorder } from "./call-recorder.js";

/** Number of keys in each list of a response, and of a node. That lists more, because the counts of all nodes add up. */
export const LISTED = { cluster: 10, node: 20 };
const MAX_TYPES = 50;

const LISTS = ["busiest", "slowest", "largest", "failing"] as const;
type List = (typeof LISTS)[number];

/**
 * The keys that stand out on one node.
 *
 * The longest calls count from 1 ms on, and the sizes only for loaded entities. The servers count the calls of clients,
 * so the lists lack calls that have reached no server.
 */
export function ownKeys(calls: CallRecorder, types: ReadonlyMap<string, OperatedType>): TypeKeys[] {
  const parts: TypeKeys[] = [];
  const add = (list: List, entries: readonly (readonly [name: string, value: number])[], method?: string) => {
    for (const [name, value] of entries) {
      const entity = entityOf(name);
      if (entity !== undefined)
        parts.push({ ...NONE, type: entity.type, [list]: [{ key: entity.key, value, method }] });
    }
  };
  for (const { busiest, failing } of [...calls.madeCalls.records, ...calls.clientCalls.records]) {
    for (const { entries } of busiest.both) add("busiest", entries);
    for (const { entries } of failing.both) add("failing", entries);
  }
  for (const { method, slowest } of calls.handledCalls.records) {
    for (const { entries } of slowest.both) add("slowest", entries, method);
  }
  for (const [type, { largest }] of types) {
    parts.push({ ...NONE, type, largest: largest().map(([key, value]) => ({ key, value })) });
  }
  return mergeKeys(parts, LISTED.node);
}

const NONE = { busiest: [], slowest: [], largest: [], failing: [] };

/** One entry for each type. Counts are added up; of times and sizes, the highest one counts. */
export function mergeKeys(parts: readonly TypeKeys[], atMost: number): TypeKeys[] {
  const byType = [...Map.groupBy(parts, ({ type }) => type)].sort(([one], [other]) => (one < other ? -1 : 1));
  return byType.slice(0, MAX_TYPES).map(([type, same]) => {
    const lists = LISTS.map((list) => {
      const figures = same.flatMap((part) => part[list]);
      return [list, merge(figures, list === "busiest" || list === "failing").slice(0, atMost)];
    });
    return { type, ...Object.fromEntries(lists) };
  });
}

function merge(figures: readonly KeyFigure[], isCount: boolean): KeyFigure[] {
  const highestFirst = (one: KeyFigure, other: KeyFigure) => other.value - one.value;
  const merged = Array.from(
    Map.groupBy(figures, ({ key }) => key),
    ([key, same]): KeyFigure =>
      isCount
        ? { key, value: same.reduce((sum, { value }) => sum + value, 0) }
        : (same.sort(highestFirst)[0] as KeyFigure),
  );
  return merged.sort(highestFirst);
}
