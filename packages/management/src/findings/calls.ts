import type { MethodFigures, MinuteFigures } from "../reports.js";
import type { ClusterReport } from "./cluster-report.js";

/**
 * The calls of all members during the last minutes: the outcomes as callers got them, the times as actors took them.
 *
 * A `storage.send` counts as one call when its receiver has handled it, and also as an error if it was rejected.
 */
export interface CallSummary {
  /** The sums of `methods`. */
  readonly calls: number;
  readonly errors: number;
  /** Oldest first, without gaps. Lacks the calls whose callers give no report, such as clients. */
  readonly minutes: readonly MinuteFigures[];
  /** Methods with errors first, then by number of calls. */
  readonly methods: readonly MethodFigures[];
}

const MINUTE_MS = 60_000;

export function summariseCalls({ reports }: Pick<ClusterReport, "reports">): CallSummary {
  const figures = reports.flatMap((report) => report.madeCalls ?? []);
  const minutes = sumMinutes(figures.flatMap((each) => each.minutes));
  const handled = byMethod(reports.flatMap(({ calls }) => calls?.methods ?? []));
  const made = byMethod(figures.flatMap((each) => each.methods).map((each) => withClass(each, handled)));
  // A method whose callers give no report has only the figures of its actors.
  const methods = Array.from(new Map([...handled, ...made]), ([name, counted]) => {
    const { maxMs = 0, meanMs = 0 } = handled.get(name) ?? {};
    return { ...counted, meanMs, maxMs };
  });
  return {
    calls: sum(methods, ({ calls }) => calls),
    errors: sum(methods, ({ errors }) => errors),
    minutes,
    methods: methods.sort((a, b) => b.errors - a.errors || b.calls - a.calls),
  };
}

/** A caller may not have the class of an actor. Its calls would then count twice: as made, and as handled. */
function withClass(made: MethodFigures, handled: ReadonlyMap<string, MethodFigures>): MethodFigures {
  if (made.actorClass !== "unknown") return made;
  const [only, other] = [...handled.values()].filter(({ method }) => method === made.method);
  return only === undefined || other !== undefined ? made : { ...made, actorClass: only.actorClass };
}

function byMethod(figures: readonly MethodFigures[]): Map<string, MethodFigures> {
  const groups = Map.groupBy(figures, ({ actorClass, method }) => `${actorClass}.${method}`);
  return new Map(Array.from(groups, ([name, same]) => [name, sumMethod(same)]));
}

/** The clocks of the nodes differ, so their minutes are rounded to common ones. */
function sumMinutes(all: readonly MinuteFigures[]): MinuteFigures[] {
  const byMinute = Map.groupBy(all, ({ at }) => Math.round(at / MINUTE_MS));
  if (byMinute.size === 0) return [];
  const first = Math.min(...byMinute.keys());
  return Array.from({ length: Math.max(...byMinute.keys()) - first + 1 }, (_, index) => {
    const same = byMinute.get(first + index) ?? [];
    const at = (first + index) * MINUTE_MS;
    return { at, calls: sum(same, ({ calls }) => calls), errors: sum(same, ({ errors }) => errors) };
  });
}

function sumMethod(same: readonly MethodFigures[]): MethodFigures {
  const [{ actorClass, method }] = same as [MethodFigures];
  const calls = sum(same, (each) => each.calls);
  return {
    actorClass,
    method,
    calls,
    errors: sum(same, ({ errors }) => errors),
    expectedErrors: sum(same, ({ expectedErrors = 0 }) => expectedErrors),
    meanMs: calls === 0 ? 0 : sum(same, (each) => each.meanMs * each.calls) / calls,
    maxMs: Math.max(...same.map(({ maxMs }) => maxMs)),
    failures: same.flatMap(({ failures = [] }) => failures).sort((one, other) => one.agoMs - other.agoMs),
  };
}

function sum<Item>(items: readonly Item[], of: (item: Item) => number): number {
  return items.reduce((total, item) => total + of(item), 0);
}
