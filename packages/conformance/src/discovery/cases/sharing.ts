import { isDiscoveryError, sleep, systemClock } from "@rollcall/core";
import { check, fail, outcome, samePlaces, show, showError } from "../../verdict.js";
import { looksUpAgain, waitUntil, withdraw } from "../context/announcing-steps.js";
import { group } from "../context/case-context.js";
import { DEPARTURE_MS } from "../context/watcher.js";
import { closes, ROUNDS } from "./connections.js";

/** In each direction. After one and a half times this delay, the response to a request is inside the proxy. */
const LATENCY_MS = 60;

/** The uses of one discovery often share a client, which has to outlive each of them. */
export const sharing = group("a shared client", (it) => {
  it("a discovery that is first used during an outage works after it", ["unavailability"], async (context) => {
    const discovery = await context.createWithBaseline();
    await context.makeUnavailable();
    await outcome(discovery.lookup(), context.timing.lookupTimeoutMs);
    await context.restore();
    await looksUpAgain(
      context,
      discovery,
      "do not keep the promise of a connection that has failed, but connect again",
    );
  });

  it(
    "a subscription goes on after its discovery has withdrawn an instance",
    ["announce", "changes"],
    async (context) => {
      await context.addBaseline();
      const discovery = await context.createAnnouncer();
      const watcher = await context.settled(discovery);
      await withdraw(context, await discovery.announce(context.instance(1)));
      const expected = [context.baselineInstance, await context.addInstance(2)];
      await watcher.until(expected, "close a shared client in onIdle, and not in a withdrawal");
    },
  );

  it(
    "an announcement is still renewed after the other uses of its discovery have ended",
    ["announce", "forget"],
    async (context) => {
      await context.addBaseline();
      const discovery = await context.createAnnouncer();
      const watcher = await context.settled(discovery);
      const [leaving, staying] = await Promise.all([
        discovery.announce(context.instance(1)),
        discovery.announce(context.instance(2)),
      ]);
      await watcher.close();
      await withdraw(context, leaving);
      await context.forget(staying.instance);
      const advice = "give each announcement its own timer and lease, and close a shared client only in onIdle";
      await waitUntil(context, staying.instance, "listed", context.timing.settleMs, advice);
    },
  );

  it("a lookup does not get the response to an aborted lookup", ["changes", "door"], async (context) => {
    const { door } = context;
    const { lookupTimeoutMs, releaseMs, settleMs } = context.timing;
    await context.addBaseline();
    // A poll could take the connection of the aborted lookup, and the subscription keeps onIdle from closing it.
    const discovery = await context.createWithoutPolling();
    await context.settled(discovery);
    await discovery.lookup();

    door.delay(LATENCY_MS);
    const abort = new AbortController();
    const aborted = discovery.lookup({ signal: abort.signal });
    await outcome(aborted, 1.5 * LATENCY_MS);
    door.stall();
    abort.abort();
    await outcome(aborted, releaseMs);
    // The withheld response lacks this instance.
    const expected = [context.baselineInstance, await context.addInstance(1)];
    const next = outcome(discovery.lookup(), lookupTimeoutMs + settleMs);
    await sleep(systemClock, DEPARTURE_MS);
    await door.open();

    const seen = await next;
    const advice = "close the connection of an aborted request, or else the next request reads its response";
    if (seen.state === "fulfilled") {
      check(
        samePlaces(seen.value, expected),
        `lookup returned ${show(seen.value)} instead of ${show(expected)}: ${advice}.`,
      );
    } else if (seen.state === "rejected") {
      // A client may still be reconnecting, and on a busy machine the stall can use up the timeout.
      if (isDiscoveryError(seen.reason) && ["UNAVAILABLE", "TIMED_OUT"].includes(seen.reason.code)) return;
      fail(`lookup failed with ${showError(seen.reason)}: ${advice}.`);
    }
  });

  it("the reset of an idle connection causes no uncaught error", ["door"], async (context) => {
    const { door } = context;
    await context.addBaseline();
    const discovery = await context.createWithoutPolling();
    await context.settled(discovery);
    await discovery.lookup();
    const uncaught = Promise.withResolvers<Error>();
    // A monitor leaves the handling of the error to the test runner.
    process.on("uncaughtExceptionMonitor", uncaught.resolve);
    door.cut();
    const seen = await outcome(uncaught.promise, DEPARTURE_MS);
    process.off("uncaughtExceptionMonitor", uncaught.resolve);
    if (seen.state !== "fulfilled") return;
    fail(
      `${showError(seen.value)} was not caught, and would end the process: listen for "error" on each socket or ` +
        "client for as long as it is open, also between requests.",
    );
  });

  it("subscriptions that end beside an open one leave no connections open", ["door"], async (context) => {
    const discovery = await context.createWithBaseline();
    // Keeps the discovery in use, because onIdle would close what the other subscriptions leave.
    await context.settled(discovery);
    const subscribeAndAbort = async () => {
      const abort = new AbortController();
      const watcher = await context.settled(discovery, { signal: abort.signal });
      // Many adapters open their watch only after the first listing.
      watcher.ask();
      await sleep(systemClock, DEPARTURE_MS);
      abort.abort();
      await watcher.ends("abort ends the iteration");
    };
    // A pool may grow to serve two subscriptions, but a leak adds a connection in each round.
    const rounds = 2 * ROUNDS;
    const most = context.door.connections + ROUNDS;
    for (let round = 0; round < rounds; round++) await subscribeAndAbort();
    const advice = "cancel the watch of a subscription when its signal aborts, and not only in onIdle or dispose";
    await closes(context, most, context.timing.settleMs, `${rounds} aborted subscriptions`, advice);
  });
});
