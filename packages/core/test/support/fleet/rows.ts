/** A row is a fleet with a number of clients. This module measures rows, and says what the balancer has to reach in them. */
import { type Fleet, type Fleets, USUAL_FLEET } from "./fleet.ts";
import { BUSY_FLEETS } from "./fleets/busy.ts";
import { DEPLOYMENTS } from "./fleets/deployments.ts";
import { FAULTS } from "./fleets/faults.ts";
import { UNEVEN_CALLS } from "./fleets/uneven-calls.ts";
import { WRONG_RESPONSES } from "./fleets/wrong-responses.ts";
import { KNOWN_MISSES } from "./known-misses.ts";
import { type Policy, REFERENCES, rollcall } from "./policies.ts";
import { FleetSimulation } from "./simulation.ts";
import type { Figures } from "./tally.ts";

export interface Row {
  readonly name: string;
  readonly fleet: Fleet;
  readonly clients: number;
}

export interface Measurement {
  readonly own: Figures;
  /** In the order of `REFERENCES`. Empty for a fleet that is judged by its share. */
  readonly references: readonly Figures[];
}

export interface Limit {
  readonly figure: keyof Figures;
  readonly least: number;
  readonly most: number;
  readonly isMet: boolean;
  /** Whether the figure misses the goal, and `most` is its ceiling from `KNOWN_MISSES`. */
  readonly isKnownMiss: boolean;
}

/** The goal is `FACTOR` times the figure of the best reference, plus a margin. */
const FACTOR = 1.5;
const MARGINS = { p99Ms: 10, failed: 0.2 };
const MAX_RECOVERY_SECONDS = 90;

const FLEETS: Fleets = { ...FAULTS, ...UNEVEN_CALLS, ...WRONG_RESPONSES, ...DEPLOYMENTS, ...BUSY_FLEETS };

export const ROWS: readonly Row[] = Object.entries(FLEETS).flatMap(([name, differences]) => {
  const fleet = { ...USUAL_FLEET, ...differences };
  return fleet.clients.map((clients) => ({ name, fleet, clients }));
});

export function rowOf(name: string, clients: number): Row {
  const row = ROWS.find((each) => each.name === name && each.clients === clients);
  if (row === undefined) throw new RangeError(`There is no row "${name}" with ${clients} clients.`);
  return row;
}

/** Each figure is the mean of the runs with the seeds from 1 to `seeds`. */
export function measure({ clients, fleet }: Row, seeds: number): Measurement {
  const figuresOf = (policy: Policy): Figures => {
    const runs = Array.from({ length: seeds }, (_, run) => new FleetSimulation(fleet, policy, clients, run + 1).run());
    const mean = (figure: keyof Figures) => runs.reduce((sum, run) => sum + run[figure], 0) / seeds;
    return {
      p99Ms: mean("p99Ms"),
      failed: mean("failed"),
      share: mean("share"),
      recoverySeconds: mean("recoverySeconds"),
    };
  };
  return { own: figuresOf(rollcall), references: fleet.share ? [] : Object.values(REFERENCES).map(figuresOf) };
}

export function limitsOf({ clients, fleet, name }: Row, { own, references }: Measurement): Limit[] {
  const limit = (figure: keyof Figures, least: number, most: number, isKnownMiss = false): Limit => ({
    figure,
    least,
    most,
    isMet: own[figure] >= least && own[figure] <= most,
    isKnownMiss,
  });
  const share = (clients === 1 && fleet.shareWithOneClient) || fleet.share;
  if (share) return [limit("share", ...share)];

  const limits = (["p99Ms", "failed"] as const).map((figure) => {
    const goal = FACTOR * Math.min(...references.map((reference) => reference[figure])) + MARGINS[figure];
    const ceiling = KNOWN_MISSES[name]?.[clients]?.[figure];
    return ceiling !== undefined && own[figure] > goal ? limit(figure, 0, ceiling, true) : limit(figure, 0, goal);
  });
  return fleet.recoversAtMs === undefined ? limits : [...limits, limit("recoverySeconds", 0, MAX_RECOVERY_SECONDS)];
}
