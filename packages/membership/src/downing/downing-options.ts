import { checkOptionNames } from "@rollcall/core/internal";
import { ClusterError, requireArgument } from "../cluster-error.js";

/** Waiting times of the strategies that let one side of a partition survive. */
export interface SideOptions {
  /**
   * How long a side has to be the losing one before its nodes down themselves, and how long the other side waits at
   * least, in milliseconds. A partition that heals within this time downs no member. Default 5,000. A lower value may
   * treat a short disturbance as a partition. A higher value keeps crashed members in the cluster for longer.
   *
   * Use 20,000 with `SWIM_PRESETS.wan`. A node that is cut off alone has no other node to confirm its suspicions, so
   * with the defaults it goes down after about 12 s.
   */
  readonly stableMs?: number;
  /**
   * How much longer the surviving side waits, in milliseconds, so that the other side is usually down by then; a
   * fifth more if its leader had to take over. Default 5,000. A lower value removes crashed members sooner. Singletons,
   * entities and jobs do not depend on it: they start only when the other side has stopped them.
   */
  readonly marginMs?: number;
}

const SIDES = { stableMs: 5_000, marginMs: 5_000 } as const;

/** The default options of each strategy. */
export const DOWNING_DEFAULTS = Object.freeze({
  timeoutDowning: Object.freeze({ afterMs: 1_000 }),
  keepMajority: Object.freeze({ ...SIDES, tieBreak: "lowest-address" }),
  staticQuorum: Object.freeze({ ...SIDES }),
  keepOldest: Object.freeze({ ...SIDES, downIfAlone: true }),
  downAll: Object.freeze({ stableMs: 5_000 }),
  leaseMajority: Object.freeze({ stableMs: 1_000, marginMs: 2_000, holdMs: 30_000, withoutMs: 20_000 }),
} as const);

/**
 * Adds the defaults and checks names and durations. An undefined option counts as missing.
 *
 * @param others options without a default, which the caller has to check
 * @throws ClusterError `INVALID_SETTING`, which names the strategy and its option
 */
export function readOptions<Options extends object>(
  strategy: keyof typeof DOWNING_DEFAULTS,
  given: Options = {} as Options,
  ...others: (keyof Options & string)[]
): Required<Options> {
  const defaults = DOWNING_DEFAULTS[strategy];
  const names: readonly string[] = [...others, ...Object.keys(defaults)];
  checkOptionNames(strategy, given, names, (message) => new ClusterError("INVALID_SETTING", message));
  const options: Record<string, unknown> = {
    ...defaults,
    ...Object.fromEntries(Object.entries(given).filter(([, value]) => value !== undefined)),
  };
  for (const [name, value] of Object.entries(options)) {
    const isDuration = typeof value === "number" && Number.isFinite(value) && value >= 0;
    if (name.endsWith("Ms")) requireArgument(strategy, name, value, isDuration, "a number of milliseconds, 0 or more");
  }
  return options as Required<Options>;
}
