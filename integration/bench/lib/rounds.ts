import { median } from "./statistics.ts";
import { Table } from "./table.ts";

type Figure<Row> = { [Name in keyof Row]: Row[Name] extends number ? Name : never }[keyof Row];

/**
 * Measures each candidate once in each round. The first measurement of a round finds the machine in another state, so
 * the order alternates.
 *
 * @param warmUps additional rounds at the start, which do not count
 */
export async function inTurns<Candidate, Row>(
  candidates: Readonly<Record<string, Candidate>>,
  rounds: number,
  measure: (candidate: Candidate, round: number) => Promise<Row>,
  warmUps = 0,
): Promise<Rounds<Row>> {
  const entries = Object.entries(candidates);
  const rows = new Map<string, Row[]>(entries.map(([name]) => [name, []]));
  for (let round = -warmUps; round < rounds; round++) {
    for (const [name, candidate] of round % 2 === 0 ? entries : entries.toReversed()) {
      const row = await measure(candidate, round);
      if (round >= 0) rows.get(name)?.push(row);
    }
  }
  return new Rounds(rows);
}

/** The figures of each round, by the name of the candidate. */
export class Rounds<Row> {
  readonly #rows: ReadonlyMap<string, readonly Row[]>;

  constructor(rows: ReadonlyMap<string, readonly Row[]>) {
    this.#rows = rows;
  }

  rows(name: string): readonly Row[] {
    return this.#rows.get(name) ?? [];
  }

  values(name: string, figure: Figure<Row>): number[] {
    return this.rows(name).map((row) => row[figure] as number);
  }

  median(name: string, figure: Figure<Row>): number {
    return median(this.values(name, figure));
  }

  /** Compares within each round, because the speed of the machine changes between rounds. */
  ratios(name: string, other: string, figure: Figure<Row>): number[] {
    const others = this.values(other, figure);
    return this.values(name, figure).map((value, round) => value / (others[round] ?? Number.NaN));
  }

  /** The median of {@link ratios}. */
  ratio(name: string, other: string, figure: Figure<Row>): number {
    return median(this.ratios(name, other, figure));
  }

  /** Prints a row for each candidate. A column is the median of a figure, or is computed from the candidate's name. */
  print(title: string, columns: Readonly<Record<string, Figure<Row> | ((name: string) => number)>>): void {
    const table = new Table(title, Object.keys(columns));
    for (const name of this.#rows.keys()) {
      const cells = Object.values(columns).map((of) => (typeof of === "function" ? of(name) : this.median(name, of)));
      table.row(name, cells);
    }
    table.print();
  }
}
