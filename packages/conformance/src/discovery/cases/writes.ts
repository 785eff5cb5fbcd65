import { sleep, systemClock } from "@rollcall/core";
import { check, outcome } from "../../verdict.js";
import { announce, looksUpAgain, setReady, waitUntil } from "../context/announcing-steps.js";
import { type CaseContext, group } from "../context/case-context.js";
import { DEPARTURE_MS } from "../context/watcher.js";

/** A write that does not wait for the response, or that ignores a refusal, resolves in this time, in milliseconds. */
const AT_ONCE_MS = 200;
const CONFIRM =
  "wait until the registry confirms the write, and turn on acknowledgements if the client sends without them";
const RETHROW = "throw the error of the write instead of catching it";
const READINESS = ["announce", "metadata", "readiness"] as const;

/** A write that does not reach the registry may reject or wait, but must not report success. */
export const writes = group("unconfirmed writes", (it) => {
  it("announce does not resolve while the backend does not respond", ["announce", "stall"], async (context) => {
    const discovery = await context.createAnnouncer();
    // Opens the connections that the adapter shares, so that the next request is the registration itself.
    await discovery.announce(context.instance(1));
    await context.stall();
    const hasResolved = await resolves(context, discovery.announce(context.instance(2)));
    check(!hasResolved, `announce resolved although the registry did not respond: ${CONFIRM}.`);
  });

  it("setReady does not resolve while the backend does not respond", [...READINESS, "stall"], async (context) => {
    const announcement = await announce(context, context.instance(1));
    await context.stall();
    const hasResolved = await resolves(context, setReady(announcement, false));
    check(!hasResolved, `setReady resolved although the registry did not respond: ${CONFIRM}.`);
  });

  it(
    "setReady does not resolve while the backend is unavailable",
    [...READINESS, "unavailability"],
    async (context) => {
      const announcement = await announce(context, context.instance(1));
      await context.makeUnavailable();
      const hasResolved = await resolves(context, setReady(announcement, false));
      check(!hasResolved, `setReady resolved although the registry was unavailable: ${RETHROW}.`);
    },
  );

  it(
    "a withdrawal that gets no response does not resolve while the instance is listed",
    ["announce", "door"],
    async (context) => {
      const { door } = context;
      const discardRequest = async () => {
        await sleep(systemClock, DEPARTURE_MS);
        door.cut(); // otherwise, the door delivers the request when it opens
      };
      await withdrawDuring(context, () => door.stall(), CONFIRM, discardRequest);
    },
  );

  it(
    "a withdrawal during an outage does not resolve while the instance is listed",
    ["announce", "unavailability"],
    (context) =>
      withdrawDuring(context, context.makeUnavailable, `${RETHROW}, unless it says that the record is already gone`),
  );
});

/** Whether a write resolves during the present fault. Ends the fault afterwards. */
async function resolves(
  context: CaseContext,
  write: PromiseLike<unknown>,
  ifResolved?: () => unknown,
): Promise<boolean> {
  const hasResolved = (await outcome(write, AT_ONCE_MS)).state === "fulfilled";
  if (hasResolved) await ifResolved?.();
  await context.restore();
  await outcome(write, context.timing.settleMs);
  return hasResolved;
}

/** A withdrawal may resolve without a response if the record ends with its connection, so the listing decides. */
async function withdrawDuring(context: CaseContext, fault: () => unknown, advice: string, ifResolved?: () => unknown) {
  const announcement = await announce(context, context.instance(1));
  await fault();
  if (!(await resolves(context, announcement[Symbol.asyncDispose](), ifResolved))) return;
  await looksUpAgain(context, await context.create(), "open a new connection after a failure");
  const what = `the withdrawal resolved although it did not reach the registry; ${advice}`;
  await waitUntil(context, announcement.instance, "gone", DEPARTURE_MS, what);
}
