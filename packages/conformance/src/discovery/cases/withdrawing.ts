import { isDiscoveryError } from "@rollcall/core";
import { check, fail, outcome, show, showError } from "../../verdict.js";
import { abortAtEachStep } from "../context/aborted-registration.js";
import { announced, GONE, looksUpAgain, staysGone, withdraw } from "../context/announcing-steps.js";
import { group } from "../context/case-context.js";
import { DEPARTURE_MS } from "../context/watcher.js";

const STAYS_GONE =
  "a late renewal must not register it again: stop renewals before removing the instance, and check after each answer";

/** Withdrawing an instance: by disposing the announcement, by its signal, or by disposing the discovery. */
export const withdrawing = group("withdrawing", (it) => {
  it("an announcement can be withdrawn repeatedly, even concurrently", ["announce"], async (context) => {
    const { observer, announcement } = await announced(context);
    const twice = Promise.all([withdraw(context, announcement), withdraw(context, announcement)]);
    await twice.catch((thrown) => fail(`withdrawing twice: ${showError(thrown)}. Return the first call's promise.`));
    const again = withdraw(context, announcement);
    await again.catch((thrown) => fail(`withdrawing again: ${showError(thrown)}. Return the first call's promise.`));
    await observer.until([context.baselineInstance], GONE);
  });

  it("an instance that the registry has lost can be withdrawn", ["announce", "forget"], async (context) => {
    const discovery = await context.createAnnouncer();
    const announcement = await discovery.announce(context.instance(1));
    await context.forget(announcement.instance);
    // `forget` may have restarted the registry.
    await looksUpAgain(context, discovery, "open a new connection after a failure");
    await withdraw(context, announcement).catch((thrown) =>
      fail(`the withdrawal failed with ${showError(thrown)}: a record that is already gone is no error.`),
    );
  });

  it("a withdrawn instance stays unlisted", ["announce"], async (context) => {
    const { observer, announcement } = await announced(context);
    await withdraw(context, announcement);
    await observer.until([context.baselineInstance], GONE);
    await observer.stays(STAYS_GONE);
  });

  it("a renewal in flight does not register a withdrawn instance again", ["announce", "stall"], async (context) => {
    const { self, announcement } = await announced(context);
    await context.stall();
    await outcome(new Promise<never>(() => {}), context.timing.quietMs); // time for a renewal to start
    const withdrawn = withdraw(context, announcement);
    withdrawn.catch(() => {}); // may time out, but the withdrawal must still take effect
    await context.restore();
    await outcome(withdrawn, context.timing.settleMs);
    const observer = context.watch(await context.create());
    await observer.until(
      [context.baselineInstance],
      `${show([self])} was withdrawn while the registry did not answer; ${GONE}`,
    );
    await observer.stays(STAYS_GONE);
  });

  it("an instance can be announced again after it was withdrawn", ["announce"], async (context) => {
    const { self, observer, announcement, discovery } = await announced(context);
    await withdraw(context, announcement);
    await observer.until([context.baselineInstance], GONE);
    await discovery.announce(self);
    await observer.until([context.baselineInstance, self], "a withdrawn instance can be announced again");
  });

  it("abort withdraws an announced instance", ["announce"], async (context) => {
    const abort = new AbortController();
    const { observer } = await announced(context, abort.signal);
    abort.abort(new Error("enough"));
    await observer.until([context.baselineInstance], "listen to the signal until the announcement is withdrawn");
    await observer.stays(STAYS_GONE);
  });

  it("announce registers nothing if its signal is already aborted", ["announce"], async (context) => {
    const observer = await context.settled();
    const discovery = await context.createAnnouncer();
    const reason = new Error("too late");
    const announcement = discovery.announce(context.instance(1), { signal: AbortSignal.abort(reason) });
    const result = await outcome(announcement, context.timing.releaseMs);
    check(
      result.state === "rejected" && result.reason === reason,
      "announce with an aborted signal must reject with the signal's reason: call signal.throwIfAborted() first.",
    );
    await observer.stays("check signal.aborted before registering");
  });

  it("announce leaves nothing registered if its signal aborts in flight", ["announce"], async (context) => {
    await context.addBaseline();
    const abort = new AbortController();
    const discovery = await context.createAnnouncer();
    const announcement = discovery.announce(context.instance(1), { signal: abort.signal });
    announcement.catch(() => {});
    await Promise.resolve(); // lets the registration start
    abort.abort(new Error("enough"));
    const result = await outcome(announcement, context.timing.releaseMs);
    check(result.state !== "pending", "announce neither resolved nor rejected after its signal aborted.");
    // The instance may be listed until the adapter removes it in the background.
    await outcome(new Promise<never>(() => {}), context.timing.quietMs);
    const observer = context.watch(await context.create());
    await observer.until(
      [context.baselineInstance],
      "if the signal aborts during the registration, remove the instance afterwards",
    );
    await observer.stays(STAYS_GONE);
  });

  it(
    "announce leaves nothing registered if its signal aborts while the backend writes",
    ["announce", "dispose", "stall"],
    async (context) => {
      await context.addBaseline();
      const self = context.instance(1);
      const discovery = await context.createAnnouncer();
      // Opens the connections that the adapter keeps, so that the next request is the registration itself.
      await withdraw(context, await discovery.announce(context.instance(2)));
      await context.stall();
      const abort = new AbortController();
      const announcement = discovery.announce(self, { signal: abort.signal });
      announcement.catch(() => {});
      await outcome(announcement, DEPARTURE_MS);
      abort.abort(new Error("enough"));
      await outcome(announcement, context.timing.releaseMs);
      await context.restore();
      await outcome(discovery[Symbol.asyncDispose]?.() ?? Promise.resolve(), context.timing.settleMs);
      const advice =
        "the registry wrote it after the abort: do not pass the caller's signal on to the registration, but wait for " +
        "its answer and then remove the instance";
      await staysGone(context, self, advice);
    },
  );

  it(
    "announce leaves nothing registered if its signal aborts at any step of the first registration",
    ["announce", "dispose", "door"],
    abortAtEachStep,
  );

  it("dispose withdraws all announced instances", ["announce", "dispose"], async (context) => {
    const { observer, discovery } = await announced(context);
    await context.dispose(discovery);
    await observer.until([context.baselineInstance], "dispose of the discovery withdraws its announcements");
    await observer.stays(STAYS_GONE);
  });

  it(
    "dispose leaves nothing registered while announce is in flight",
    ["announce", "dispose", "stall"],
    async (context) => {
      await context.addBaseline();
      const discovery = await context.createAnnouncer();
      await context.stall();
      const announcement = discovery.announce(context.instance(1));
      announcement.catch(() => {});
      const disposed = discovery[Symbol.asyncDispose]?.() ?? Promise.resolve();
      disposed.catch(() => {}); // may fail because the withdrawal timed out
      await context.restore();
      const result = await outcome(announcement, context.timing.settleMs);
      check(
        result.state === "rejected" && isDiscoveryError(result.reason) && result.reason.code === "DISPOSED",
        "announce that was under way when the discovery was disposed must reject with code DISPOSED.",
      );
      // The instance may be listed until the adapter removes it.
      await outcome(disposed, context.timing.settleMs);
      const observer = context.watch(await context.create());
      await observer.until([context.baselineInstance], "dispose also withdraws announcements in flight");
      await observer.stays(STAYS_GONE);
    },
  );
});
