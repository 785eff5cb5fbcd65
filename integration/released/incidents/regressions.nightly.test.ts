import { expect, it } from "vitest";
import { FIFTH_RELEASE, SIXTH_RELEASE } from "../releases.ts";
import { findRelease, TODAY } from "../support/released-packages.ts";
import { regressions } from "./compare.ts";
import { DATABASE_OUTAGE, RESTART_IN_PLACE, SLOW_ALARMS } from "./incidents.ts";

const [fifth, sixth] = [await findRelease(FIFTH_RELEASE), await findRelease(SIXTH_RELEASE)];

it.for([
  { ...DATABASE_OUTAGE, harm: "repeatedJobs" },
  { ...SLOW_ALARMS, harm: "lateAlarms" },
  { ...RESTART_IN_PLACE, harm: "lateCalls" },
])("if $name, the sixth release has more $harm than the fifth, and this code does not", async (incident) => {
  const growth = expect.stringContaining(incident.harm);
  expect(await regressions(incident, fifth, sixth)).toContainEqual(growth);
  expect(await regressions(incident, fifth, TODAY)).not.toContainEqual(growth);
});
