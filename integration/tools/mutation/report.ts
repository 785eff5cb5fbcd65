/** The parts of the report of StrykerJS that are read. See its package `mutation-testing-report-schema`. */
export interface StrykerReport {
  readonly files: Readonly<Record<string, { readonly source: string; readonly mutants: readonly ReportedMutant[] }>>;
}

interface ReportedMutant {
  readonly status: string;
  readonly replacement?: string;
  readonly location: Readonly<Record<"start" | "end", { readonly line: number; readonly column: number }>>;
}

export interface Outcome {
  readonly file: string;
  /** `missed` if the tests have passed with the mutant, and `unreached` if none of them runs its code. */
  readonly result: "caught" | "missed" | "unreached";
  /** The place, the original code and its replacement. */
  readonly description: string;
}

const RESULTS: Readonly<Record<string, Outcome["result"]>> = {
  Killed: "caught",
  Timeout: "caught",
  RuntimeError: "caught",
  Survived: "missed",
  NoCoverage: "unreached",
};

export function outcomesOf({ files }: StrykerReport): Outcome[] {
  return Object.entries(files).flatMap(([file, { mutants, source }]) =>
    mutants.flatMap(({ location: { end, start }, replacement = "", status }) => {
      const result = RESULTS[status];
      const original = source.split("\n")[start.line - 1]?.slice(start.column - 1, end.column - 1);
      const description = `${file}:${start.line}  ${original}  →  ${replacement.replace(/\s+/g, " ")}`;
      return result === undefined ? [] : [{ file, result, description }];
    }),
  );
}

/** The counts of each folder, and of all together. */
export function countsOf(outcomes: readonly Outcome[], folders: readonly string[]): Record<string, object> {
  const count = (some: readonly Outcome[]) => {
    const { missed = [], unreached = [] } = Object.groupBy(some, ({ result }) => result);
    return { mutants: some.length, missed: missed.length, unreached: unreached.length };
  };
  const rows = folders.map((folder) => [folder, count(outcomes.filter(({ file }) => file.startsWith(`${folder}/`)))]);
  return { ...Object.fromEntries(rows), all: count(outcomes) };
}
