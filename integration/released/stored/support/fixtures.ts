/** Where the fixtures are, and at which time they are written and read. */
import { existsSync, readdirSync, readFileSync } from "node:fs";
import { join } from "node:path";

export const FIXTURES = join(import.meta.dirname, "../fixtures");

/** The calendar of a program that writes a fixture begins at this time, whatever the real date is. */
export const WRITTEN_AT = Date.UTC(2025, 0, 1);
/** When a database is opened again: its alarms are due, a job has missed a run, and its receipts are still valid. */
export const READ_AT = WRITTEN_AT + 3_600_000;

export interface Fixture {
  /** The commit that has written it. */
  readonly commit: string;
  readonly folder: string;
}

/** The folders with this name, one for each commit that has it. */
export function fixturesOf(name: string): Fixture[] {
  const all = readdirSync(FIXTURES).map((commit) => ({ commit, folder: join(FIXTURES, commit, name) }));
  const found = all.filter(({ folder }) => existsSync(folder));
  if (found.length === 0) throw new Error(`No commit in ${FIXTURES} has the fixture ${name}.`);
  return found;
}

export const textIn = ({ folder }: Fixture, file: string): string => readFileSync(join(folder, file), "utf8");

/** A value as it arrives in a fixture, for comparing the two. */
export const asJson = (value: unknown): unknown => JSON.parse(JSON.stringify(value));

export const toLines = (values: readonly unknown[]): string =>
  values.map((value) => `${JSON.stringify(value)}\n`).join("");

export function fromLines<Line>(text: string): Line[] {
  return text.split("\n").flatMap((line) => (line === "" ? [] : [JSON.parse(line) as Line]));
}

const realNow = Date.now;

/** Lets `Date.now()` run on from this time. @returns a function that brings the real date back */
export function setCalendar(at: number): () => void {
  const shiftMs = at - realNow();
  Date.now = () => realNow() + shiftMs;
  return () => {
    Date.now = realNow;
  };
}
