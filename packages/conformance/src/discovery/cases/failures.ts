import { DISCOVERY_ERROR_CODES, type DiscoveryError, isDiscoveryError, type Listing } from "@rollcall/core";
import { behindFailingGateway } from "../../proxy/failing-gateway.js";
import { check, fail, outcome, show, showError, timeOut } from "../../verdict.js";
import { type CaseContext, group } from "../context/case-context.js";

const NOT_EMPTY = "a failure is not an empty listing: throw a DiscoveryError";
const NOT_STALE = "throw instead of returning a cache; the node keeps its last listing itself";
const ONE_SESSION =
  "a subscription is one session: if the registry is unavailable, throw and leave retries to supervise, " +
  "and detect silent connections";
/** A client that retries by itself may take longer to fail, in milliseconds. One that ignores an error does not. */
const IGNORING_MS = 500;

/** How an adapter reports an unavailable registry. */
export const failures = group("failures", (it) => {
  it("a lookup fails while the backend is unavailable", ["unavailability"], async (context) => {
    await context.add(context.instance(1));
    const discovery = await context.create();
    await context.makeUnavailable();
    await lookupFails(context, discovery.lookup());
  });

  it("a lookup does not return an earlier listing during an outage", ["unavailability"], async (context) => {
    const discovery = await context.createWithBaseline();
    await discovery.lookup();
    await context.makeUnavailable();
    await lookupFails(context, discovery.lookup());
  });

  it("an HTTP status of 503 counts as an outage", ["door"], async (context) => {
    const discovery = await context.createWithBaseline();
    const [lookup, announce] = await behindFailingGateway(context.door, () => {
      const announcing = discovery.announce?.(context.instance(1));
      return Promise.all([outcome(discovery.lookup(), IGNORING_MS), announcing && outcome(announcing, IGNORING_MS)]);
    });
    for (const [way, result] of Object.entries({ lookup, announce })) {
      check(
        result?.state !== "fulfilled",
        `${way} resolved after a 503: check the status of each response, and throw.`,
      );
      if (result?.state !== "rejected") continue;
      check(
        isDiscoveryError(result.reason) && result.reason.retryable,
        `${way} threw ${showError(result.reason)} after a 503: use code UNAVAILABLE, so that callers retry.`,
      );
    }
  });

  it("a new subscription fails while the backend is unavailable", ["unavailability"], async (context) => {
    await context.add(context.instance(1));
    const discovery = await context.create();
    await context.makeUnavailable();
    await context.watch(discovery).fails(outageAdvice);
  });

  it(
    "a subscription fails instead of yielding an empty listing when the backend becomes unavailable",
    ["unavailability"],
    async (context) => {
      const registered = await context.addInstances(2);
      const watcher = await context.watching(await context.create(), registered);
      await context.makeUnavailable();
      await watcher.fails(outageAdvice);
    },
  );

  it("every subscription fails when the backend becomes unavailable", ["unavailability"], async (context) => {
    const discovery = await context.createWithBaseline();
    const watchers = [await context.settled(discovery), await context.settled(discovery)];
    await context.makeUnavailable();
    for (const watcher of watchers) await watcher.fails("a failure must end all subscriptions, not only the first");
  });

  it("a subscription fails when the backend stops answering", ["stall", "silence"], async (context) => {
    const withinMs = context.limitOf("silence");
    const watcher = await context.settled();
    await context.stall();
    const advice =
      "a silent connection looks like a quiet one: send a probe, or set a deadline for the next answer; " +
      "if yours are longer, shorten them in the harness's create(), or set its silenceMs";
    await watcher.fails(advice, withinMs);
  });

  it("a subscription whose watch has frozen shows a change or fails", ["changes", "frozenWatch"], async (context) => {
    const watcher = await context.settled();
    // Some adapters open their watch only after the first listing.
    await watcher.stays("nothing has changed yet");
    await context.freezeWatches();
    const expected = [context.baselineInstance, await context.addInstance(1)];
    const advice =
      "a watch can stay open and miss changes: write lookup beside subscribe, with a checkMs below silenceMs";
    await watcher.followsOrFails(expected, advice, context.timing.silenceMs);
  });

  it("a failed subscription stays ended after the backend recovers", ["unavailability"], async (context) => {
    await context.add(context.instance(1));
    const watcher = await context.watching(await context.create(), context.instances(1));
    await context.makeUnavailable();
    await watcher.fails(ONE_SESSION);
    await watcher.ends("an iteration that has thrown returns { done: true } from then on");
    await context.restore();
    await context.add(context.instance(2));
    await watcher.ends("a failed session must not reopen");
  });

  it("a new subscription works after the backend recovers", ["unavailability"], async (context) => {
    const registered = await context.addInstances(2);
    const discovery = await context.create();
    const before = await context.watching(discovery, registered);
    await context.makeUnavailable();
    await before.fails(ONE_SESSION);
    await context.restore();
    const after = context.watch(discovery);
    await after.until(registered, "open a new connection after a failed session");
    const found = await discovery.lookup();
    check(found.length === registered.length, `a lookup after the outage returned ${show(found)}.`);
  });

  it("an outage error has a code, the discovery's name and a description", ["unavailability"], async (context) => {
    const discovery = await context.create();
    await context.makeUnavailable();
    checkShape(await lookupFails(context, discovery.lookup()), discovery.name, "lookup");
    checkShape(await context.watch(discovery).fails(outageAdvice), discovery.name, "subscribe");
  });

  it("an outage error is retryable", ["unavailability"], async (context) => {
    const discovery = await context.create();
    await context.makeUnavailable();
    for (const error of [
      await lookupFails(context, discovery.lookup()),
      await context.watch(discovery).fails(outageAdvice),
    ]) {
      const { retryable } = error as Partial<DiscoveryError>;
      check(
        retryable === true,
        `${showError(error)} has retryable ${JSON.stringify(retryable)} although the outage can end: ` +
          "use code UNAVAILABLE, or set retryable; callers do not retry other errors.",
      );
    }
  });

  it("an announcement fails while the backend is unavailable", ["unavailability", "announce"], async (context) => {
    const discovery = await context.createAnnouncer();
    await context.makeUnavailable();
    // The registration may time out, then the wait for its end, and then its removal.
    const ms = Math.max(context.timing.settleMs, 3 * context.timing.lookupTimeoutMs);
    const result = await outcome(discovery.announce(context.instance(1)), ms);
    const advice = "the first registration must succeed or reject with a DiscoveryError; only renewals are retried";
    if (result.state === "pending") {
      const slow = "If it only has a long timeout, shorten that in create(), or raise settleMs";
      return timeOut(`announce neither resolved nor rejected within ${ms} ms: ${advice}. ${slow}.`);
    }
    if (result.state === "fulfilled") return fail(`announce resolved although nothing can be registered: ${advice}.`);
    check(isDiscoveryError(result.reason), `announce threw ${showError(result.reason)}: ${advice}.`);
  });
});

/** @param listing what came instead of an error, if anything did */
function outageAdvice(listing?: Listing): string {
  if (listing === undefined) return ONE_SESSION;
  return listing.length === 0 ? NOT_EMPTY : NOT_STALE;
}

async function lookupFails(context: CaseContext, lookup: Promise<Listing>): Promise<unknown> {
  const ms = Math.max(context.timing.settleMs, context.timing.lookupTimeoutMs);
  const result = await outcome(lookup, ms);
  if (result.state === "pending")
    return timeOut(`lookup neither resolved nor rejected within ${ms} ms: ${ONE_SESSION}.`);
  if (result.state === "fulfilled")
    return fail(`lookup returned ${result.value.length} instances: ${outageAdvice(result.value)}.`);
  if (isDiscoveryError(result.reason)) return result.reason;
  return fail(
    `lookup threw ${showError(result.reason)}, which is not a DiscoveryError: wrap it with toDiscoveryError.`,
  );
}

function checkShape(error: unknown, name: string, way: string): void {
  check(
    isDiscoveryError(error),
    `${way} threw ${showError(error)}, which is not a DiscoveryError: wrap it with toDiscoveryError.`,
  );
  check(
    Object.hasOwn(DISCOVERY_ERROR_CODES, error.code),
    `the error from ${way} has code ${JSON.stringify(error.code)}: use one of DISCOVERY_ERROR_CODES.`,
  );
  check(
    error.adapter === name,
    `the error from ${way} has adapter ${JSON.stringify(error.adapter)}, not ${JSON.stringify(name)}: ` +
      "pass the discovery's name, so that a log line identifies it.",
  );
  check(
    typeof error.retryable === "boolean",
    `the error from ${way} has retryable ${JSON.stringify(error.retryable)}: set true or false.`,
  );
  check(
    error.message.trim().length > error.code.length,
    `the error from ${way} says only ${JSON.stringify(error.message)}: name the server or file and what to try.`,
  );
  const { cause } = error;
  check(
    cause === undefined || (cause !== null && cause !== error),
    `the error from ${way} has no usable cause: pass the caught error as { cause }, or omit it.`,
  );
}
