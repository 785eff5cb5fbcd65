import { expect, it } from "vitest";
import { LAST_RELEASE } from "../releases.ts";
import { findRelease, TODAY } from "../support/released-packages.ts";
import { regressions } from "./compare.ts";
import { DATABASE_OUTAGE, PAIRS, RESTART_IN_PLACE, SLOW_ALARMS } from "./incidents.ts";

const last = await findRelease(LAST_RELEASE);

it.for([DATABASE_OUTAGE, SLOW_ALARMS, RESTART_IN_PLACE, ...PAIRS])(
  "this code does no more harm than the last release if $name",
  { timeout: 600_000 },
  async (incident) => {
    const grown = await regressions(incident, last, TODAY);
    // One seed can have ten times the harm of another, so a few seeds only raise a suspicion.
    const seeds = Array.from({ length: 10 * incident.seeds.length }, (_, at) => at + 1);
    expect(grown.length === 0 ? grown : await regressions({ ...incident, seeds }, last, TODAY)).toEqual([]);
  },
);
