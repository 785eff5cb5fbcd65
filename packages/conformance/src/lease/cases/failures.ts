import { DISCOVERY_ERROR_CODES, type DiscoveryError, isDiscoveryError } from "@rollcall/core";
import type { Lease } from "@rollcall/core/lease";
import { check, fail, outcome, timeOut } from "../../verdict.js";
import { group, KEY, type LeaseContext } from "../context/context.js";

/** The error of a request that has to fail. */
export async function errorOf(asking: Promise<unknown>, what: string, limitMs: number): Promise<DiscoveryError> {
  const result = await outcome(asking, limitMs);
  if (result.state === "pending") return timeOut(`${what} did not settle within ${limitMs} ms.`);
  if (result.state === "fulfilled") return fail(`${what} resolved instead of failing.`);
  const { reason } = result;
  check(
    isDiscoveryError(reason) && Object.hasOwn(DISCOVERY_ERROR_CODES, reason.code),
    `${what} failed with ${String(reason)}: throw a DiscoveryError with one of DISCOVERY_ERROR_CODES.`,
  );
  return reason;
}

export async function lacksRights(
  context: LeaseContext,
  ask: (lease: Lease) => Promise<unknown>,
  what: string,
): Promise<void> {
  const { code, retryable } = await errorOf(ask(await context.createWithoutRights()), what, context.timing.settleMs);
  check(
    ["FORBIDDEN", "UNAUTHENTICATED"].includes(code) && !retryable,
    `${what} without the rights failed with ${code}: use FORBIDDEN or UNAUTHENTICATED, and say what is missing.`,
  );
}

/** Errors, and the check that finds them early. */
export const failures = group("failures", (it) => {
  it("acquire fails with a retryable error if the registry refuses connections", ["door"], async (context) => {
    const { lease, door } = await context.createWithDoor();
    await door.refuse();
    const error = await errorOf(lease.acquire(KEY, { owner: "a" }), "acquire", lease.ttlMs);
    check(error.retryable, `an outage must have a retryable error, not ${error.code}.`);
    check(error.message.includes(lease.name), `the message must name the lease, ${lease.name}: ${error.message}`);
  });

  it("acquire fails with TIMED_OUT if the registry does not answer", ["door"], async (context) => {
    const { lease, door } = await context.createWithDoor();
    await door.stall();
    const { code } = await errorOf(lease.acquire(KEY, { owner: "a" }), "acquire", lease.ttlMs);
    check(code === "TIMED_OUT", `acquire without an answer failed with ${code} instead of TIMED_OUT.`);
  });

  it("acquire without the rights says so", ["rights"], (context) =>
    lacksRights(context, (lease) => lease.acquire(KEY, { owner: "a" }), "acquire"),
  );

  it("a check without the rights says so", ["rights", "check"], (context) =>
    lacksRights(context, async (lease) => lease.check?.(), "check"),
  );

  it("a check disturbs no holder, and takes no key", ["check"], async (context) => {
    const lease = await context.create();
    const other = await context.create();
    check(lease.check, "the lease has no check(): add it, or give the reason in without.check.");
    await lease.check();
    const held = await context.take(other, "a");
    await lease.check();
    await context.staysHeld(lease, "a check released or took it");
    check(!held.lost.aborted, "lost has aborted after a check of another node.");
  });
});
