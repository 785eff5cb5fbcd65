import { expect, it } from "vitest";
import { LAST_RELEASE } from "../releases.ts";
import { findRelease, TODAY } from "../support/released-packages.ts";
import { regressions } from "./compare.ts";
import { DATABASE_OUTAGE, PAIRS, RESTART_IN_PLACE, SLOW_ALARMS } from "./incidents.ts";

const previous = await findRelease(LAST_RELEASE);

it.for([DATABASE_OUTAGE, SLOW_ALARMS, RESTART_IN_PLACE, ...PAIRS])(
  "this code does no more harm than the previous release if $name",
  async (incident) => {
    expect(await regressions(incident, previous, TODAY)).toEqual([]);
  },
);
