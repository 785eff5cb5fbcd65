import { isDiscoveryError, type Listing, sleep, systemClock } from "@rollcall/core";
import { check, fail, type Outcome, outcome, samePlaces, show, showError } from "../../verdict.js";
import { type CaseContext, group } from "../context/case-context.js";

/** In each direction, so that the requests of one lookup reach the registry twice this time apart. */
const LATENCY_MS = 25;
const MOST_LOOKUPS = 40;

/** A lookup can take several requests, such as one for the names and one for each record. Much can happen in between. */
export const interruptions = group("interrupted lookups", (it) => {
  it("a lookup succeeds if an instance is removed meanwhile", ["changes", "door"], async (context) => {
    const [, ...leaving] = await context.addInstances(3);
    for (const result of await duringLookups(context, () => context.remove(...leaving))) {
      // On a busy machine, the latency can use up the timeout.
      if (result.state !== "rejected" || (isDiscoveryError(result.reason) && result.reason.code === "TIMED_OUT"))
        continue;
      fail(`lookup failed with ${showError(result.reason)}: leave out a record that is gone when you read it.`);
    }
  });

  it("a lookup that loses its connection lists all instances or fails", ["door"], async (context) => {
    const registered = await context.addInstances(3);
    const { door } = context;
    const interrupt = async () => {
      door.refuse();
      await sleep(systemClock, 2 * LATENCY_MS);
      await door.open();
    };
    for (const result of await duringLookups(context, interrupt)) {
      if (result.state !== "fulfilled") continue;
      check(
        samePlaces(result.value, registered),
        `lookup returned ${show(result.value)} of ${show(registered)}: if the request for a record or a page fails, ` +
          "throw, because a part of a listing says that the other instances are gone.",
      );
    }
  });
});

/** Calls `act` while lookups are in all of their phases, and returns their results. */
async function duringLookups(context: CaseContext, act: () => Promise<void>): Promise<Outcome<Listing>[]> {
  const { door } = context;
  const { lookupTimeoutMs, settleMs } = context.timing;
  const discovery = await context.create();
  door.delay(LATENCY_MS);
  const lookups: Promise<Outcome<Listing>>[] = [];
  do lookups.push(outcome(discovery.lookup(), lookupTimeoutMs + settleMs));
  while (lookups.length < MOST_LOOKUPS && (await outcome(Promise.race(lookups), LATENCY_MS)).state === "pending");
  await act();
  return Promise.all(lookups);
}
