import type { MethodFigures, MinuteFigures } from "../reports.js";
import type { ClusterReport } from "./cluster-report.js";

/** The calls that all members handled during the last minutes. */
export interface CallSummary {
  readonly calls: number;
  readonly errors: number;
  /** Oldest first, without gaps. */
  readonly minutes: readonly MinuteFigures[];
  /** Methods with errors first, then by number of calls. */
  readonly methods: readonly MethodFigures[];
}

const MINUTE_MS = 60_000;
/** Its calls collect the reports. */
const OWN_ACTOR = "ManagementActor";

export function summariseCalls({ reports }: ClusterReport): CallSummary {
  const figures = reports.flatMap(({ calls }) => calls ?? []);
  const minutes = sumMinutes(figures.flatMap((each) => each.minutes));
  const methods = [
    ...Map.groupBy(
      figures.flatMap((each) => each.methods).filter(({ actorClass }) => actorClass !== OWN_ACTOR),
      ({ actorClass, method }) => `${actorClass}.${method}`,
    ).values(),
  ].map(sumMethod);
  return {
    calls: sum(minutes, ({ calls }) => calls),
    errors: sum(minutes, ({ errors }) => errors),
    minutes,
    methods: methods.sort((a, b) => b.errors - a.errors || b.calls - a.calls),
  };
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
  };
}

function sum<Item>(items: readonly Item[], of: (item: Item) => number): number {
  return items.reduce((total, item) => total + of(item), 0);
}
