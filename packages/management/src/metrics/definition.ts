import type { ClusterExplanation, Membership } from "@rollcall/cluster";
import type { MadeRecord } from "../calls/made-record.js";
import type { MethodRecord } from "../calls/method-record.js";
import type { EventLoopFigures } from "./event-loop-delay.js";

/** The state of one node at the time of a scrape. */
export interface Reading {
  readonly explanation: ClusterExplanation;
  readonly membership: Membership;
  readonly isLeader: boolean;
  /** The cluster has removed this node. */
  readonly isDowned: boolean;
  /** The methods of actors that were called on this node. */
  readonly methods: readonly MethodRecord[];
  /** Those that this node has called. */
  readonly madeCalls: readonly MadeRecord[];
  /** Undefined if the application measures it. */
  readonly eventLoop: EventLoopFigures | undefined;
  /** Seconds since 1970. */
  readonly time: number;
}

export type Labels = Readonly<Record<string, string>>;

export interface Sample {
  readonly value: number;
  readonly labels?: Labels;
  /** More labels. Samples with the same object share their text, which saves most of the time for histograms. */
  readonly shared?: Labels;
  /** Follows the name of the metric: `_sum`. */
  readonly suffix?: string;
}

/** A metric, and how to compute it. Nothing is recorded between scrapes, except for calls. */
export interface MetricDefinition {
  readonly name: string;
  readonly type: "counter" | "gauge" | "histogram" | "summary";
  readonly help: string;
  /** In addition to those of all metrics. */
  readonly labels?: readonly string[];
  readonly read: (reading: Reading) => readonly Sample[];
}

/** A metric without labels. Without a value, it has no sample. */
export function single(value: number | boolean | undefined): readonly Sample[] {
  return value === undefined ? [] : [{ value: Number(value) }];
}

/** One sample for each entry, whose key is the value of the label. */
export function byLabel(
  label: string,
  values: Iterable<readonly [string, number]>,
  shared: Labels = {},
): readonly Sample[] {
  return Array.from(values, ([name, value]) => ({ value, labels: { [label]: name }, shared }));
}

/** Counts by name. The usual names begin at 0, because Prometheus does not see the first step of a new series. */
export function counts(usual: readonly string[], values: Readonly<Record<string, number>> = {}) {
  return Object.entries({ ...Object.fromEntries(usual.map((name) => [name, 0])), ...values });
}

/** One sample for each possible state: 1 for the current one, 0 for the others. */
export function stateSet(label: string, states: readonly string[], current: string): readonly Sample[] {
  return states.map((state) => ({ value: Number(state === current), labels: { [label]: state } }));
}
