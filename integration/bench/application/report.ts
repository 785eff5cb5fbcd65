/** Tables and verdicts for the phases of several rounds. */
import { median, sum } from "../lib/statistics.ts";
import { Table } from "../lib/table.ts";
import { verdicts } from "../lib/verdicts.ts";
import type { Phase } from "./phases.ts";

type Columns = Readonly<Record<string, (phase: Phase) => number>>;

/** Prints a row for each phase and round, and the medians of several rounds. @param costs the columns of processor time */
export function printPhases(title: string, phases: readonly Phase[], costs: Columns): void {
  const columns: Columns = {
    s: (phase) => phase.seconds,
    requests: (phase) => phase.requests,
    failed: (phase) => phase.failed,
    "p50 ms": (phase) => phase.p50Ms,
    "p99 ms": (phase) => phase.p99Ms,
    "from the handler on": (phase) => phase.handlerP99Ms,
    ...costs,
    connections: (phase) => phase.connections,
    refused: (phase) => phase.refusedLogins,
    locks: (phase) => phase.lockRows,
    warnings: (phase) => phase.warnings,
    "bad exits": (phase) => phase.badExits,
  };
  printRounds(title, phases, columns);
}

/** Prints how long the nodes took to become ready and to leave, for the phases in which they did. */
export function printStartsAndLeaves(phases: readonly Phase[]): void {
  const changes = phases.filter(({ leaveSeconds, readySeconds }) => leaveSeconds + readySeconds > 0);
  printRounds("starts and leaves", changes, {
    "ready after s": (phase) => phase.readySeconds,
    "processor ms of a start": (phase) => phase.readyUs / 1_000,
    "left after s": (phase) => phase.leaveSeconds,
    "processor ms of a leave": (phase) => phase.leaveUs / 1_000,
  });
}

function printRounds(title: string, phases: readonly Phase[], columns: Columns): void {
  const table = new Table(title, Object.keys(columns));
  const medians = (rounds: Phase[]) => Object.values(columns).map((figure) => median(rounds.map(figure)));
  for (const [name, rounds] of Map.groupBy(phases, (phase) => phase.name)) {
    table.row(rounds.length > 1 ? `${name}, median` : name, medians(rounds));
    if (rounds.length > 1) for (const [at, round] of rounds.entries()) table.row(`  round ${at + 1}`, medians([round]));
  }
  table.print();
}

/** No phase may have a failed request, a refused login or a bad exit. */
export function judgeFailures(title: string, phases: readonly Phase[]): void {
  const none = (figure: "failed" | "refusedLogins" | "badExits", what: string) => {
    const count = sum(phases.map((phase) => phase[figure]));
    verdicts.isSo(`${title}: ${count} ${what}`, count === 0);
  };
  none("failed", `of ${sum(phases.map(({ requests }) => requests))} requests failed`);
  none("refusedLogins", "logins were refused");
  none("badExits", "nodes exited with an error or had to be killed");
}
