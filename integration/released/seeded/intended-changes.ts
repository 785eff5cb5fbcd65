import type { Regression } from "./compare.ts";

/** A figure that is worse than in the last release on purpose. */
interface IntendedChange extends Pick<Regression, "generator" | "figure"> {
  /** Matches the descriptions of the programs that pay the price. Keep it narrow, because it hides all that it matches. */
  readonly about: RegExp;
  readonly reason: string;
}

/** The test fails for an entry that explains no regression. So the list is emptied with each release. */
export const INTENDED_CHANGES: readonly IntendedChange[] = [];

export function explains({ about, figure, generator }: IntendedChange, regression: Regression): boolean {
  return generator === regression.generator && figure === regression.figure && about.test(regression.about);
}
