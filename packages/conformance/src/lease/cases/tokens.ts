import { systemClock } from "@rollcall/core";
import { wallTime } from "@rollcall/core/adapter";
import { nextToken } from "@rollcall/core/lease";
import { check } from "../../verdict.js";
import { group } from "../context/context.js";

/** Owners that follow each other as fast as they can. */
const OWNERS = 8;
/** How far the clock of the registry may differ from that of the test, in milliseconds. */
const SKEW_MS = 60_000;
const ADVICE = "compute the token with nextToken(), and return its time as timeMs; or declare without.calendar";

/** Tokens outlive the data of a registry. A restore from a backup loses less than these cases do. */
export const tokens = group("tokens", (it) => {
  it("tokens grow after the registry has lost all its data", ["calendar"], async (context) => {
    const lease = await context.create();
    let last = 0;
    for (let count = 0; count < OWNERS; count++) {
      const held = await context.takeWithin(context.timing.settleMs, lease, `owner-${count}`, "it was released");
      last = held.token;
      await held.release();
    }
    await context.loseAllData();
    const { token } = await context.take(await context.create(), "a");
    check(token > last, `the token ${token} follows ${last}: ${ADVICE}.`);
  });

  it("tokens grow when a cluster moves from or to another registry", ["calendar"], async (context) => {
    const earlier = nextToken(wallTime(systemClock) - SKEW_MS);
    const { token } = await context.take(await context.create(), "a");
    const later = nextToken(wallTime(systemClock) + SKEW_MS);
    check(token > earlier, `the token ${token} follows ${earlier} of another registry: ${ADVICE}.`);
    check(token < later, `the token ${later} of another registry would follow ${token}: ${ADVICE}.`);
  });
});
