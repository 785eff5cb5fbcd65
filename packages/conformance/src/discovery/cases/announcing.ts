import type { ServiceInstance } from "@rollcall/core";
import { check, find, samePlaces, show } from "../../verdict.js";
import { APPEARS, announce, announced, GONE, waitUntil, withdraw } from "../context/announcing-steps.js";
import { group } from "../context/case-context.js";

const REGISTER_AGAIN = "when a renewal finds that the registry has forgotten the instance, register it again";

/** Announcing an instance, as other discoveries see it. The plain cases come first, because the others rely on them. */
export const announcing = group("announcing", (it) => {
  it("other discoveries list an announced instance", ["announce"], async (context) => {
    const self = context.instance(1);
    const observer = await context.settled();
    const other = await context.create();
    await announce(context, self);
    const found = await other.lookup();
    check(find(found, self), `another discovery listed ${show(found)} after announce had resolved: ${APPEARS}.`);
    await observer.until([context.baselineInstance, self], APPEARS);
  });

  it("a withdrawn instance is no longer listed", ["announce"], async (context) => {
    const { self, observer, announcement } = await announced(context);
    const other = await context.create();
    await withdraw(context, announcement);
    const found = await other.lookup();
    check(
      !find(found, self),
      `another discovery listed ${show(found)} after the withdrawal had resolved: ${GONE}, and waits for its answer; ` +
        "the expiry is only for killed nodes.",
    );
    await observer.until([context.baselineInstance], GONE);
  });

  it("other discoveries list the announced id and metadata", ["announce"], async (context) => {
    const self = context.instance(1);
    const observer = await context.settled();
    const { instance: listed } = await announce(context, self);
    const seen = find(await observer.until([context.baselineInstance, listed], APPEARS), listed) as ServiceInstance;
    check(
      seen.id === (self.id === undefined ? seen.id : listed.id),
      `other discoveries list id ${JSON.stringify(seen.id)} instead of ${JSON.stringify(listed.id)}: ` +
        "store the id, or declare without.ids.",
    );
    for (const [key, value] of Object.entries(self.metadata ?? {})) {
      const kept = seen.metadata?.[key];
      check(
        kept === value,
        `other discoveries list metadata ${key}=${JSON.stringify(kept)} instead of ${JSON.stringify(value)}: ` +
          "store them, or declare without.metadata.",
      );
    }
  });

  it("the announcement contains the instance as it is listed", ["announce"], async (context) => {
    const self = context.instance(1);
    const { instance } = await announce(context, self);
    const found = await (await context.create()).lookup();
    check(
      instance !== undefined && find(found, instance)?.id === instance.id,
      `announcement.instance is ${JSON.stringify(instance)}, but ${show(found)} is listed: ` +
        "return the instance as the mechanism lists it.",
    );
  });

  it("a discovery lists the instance that it announces", ["announce", "listsItself"], async (context) => {
    const self = context.instance(1);
    await context.addBaseline();
    const discovery = await context.createAnnouncer();
    const own = await context.settled(discovery);
    await discovery.announce(self);
    await own.until(
      [context.baselineInstance, self],
      "do not filter out the discovery's own instance, or declare without.listsItself",
    );
  });

  it("an announced instance stays listed", ["announce"], async (context) => {
    const self = context.instance(1);
    const observer = await context.settled();
    await announce(context, self);
    await observer.until([context.baselineInstance, self], APPEARS);
    await observer.stays("renew the registration well before it expires");
  });

  it(
    "an announced instance is registered again after the registry lost it",
    ["announce", "forget"],
    async (context) => {
      const self = context.instance(1);
      const { instance } = await announce(context, self);
      await context.forget(instance);
      await waitUntil(context, instance, "listed", context.timing.settleMs, REGISTER_AGAIN);
    },
  );

  it("instances that are announced at the same time are all listed", ["announce"], async (context) => {
    const instances = context.instances(3);
    const observer = await context.create();
    await Promise.all(instances.map((self) => announce(context, self)));
    // Only one lookup, because a renewal may repair what a race has lost.
    const found = await observer.lookup();
    check(
      samePlaces(found, instances),
      `${show(found)} is listed after ${show(instances)} were announced at the same time: if nodes share a record, ` +
        "such as an index, change it atomically, or with a conditional write that you repeat after a conflict.",
    );
  });

  it(
    "instances without ids that share a host or a port are announced apart",
    ["announce", "ports"],
    async (context) => {
      const [{ host, port }, other] = [context.instance(1), context.instance(2)];
      const staying = [
        { host, port: other.port },
        { host: other.host, port },
      ];
      const observer = await context.create();
      const isListed = async (expected: readonly ServiceInstance[]) => {
        const found = await observer.lookup();
        check(
          samePlaces(found, expected),
          `${show(found)} is listed instead of ${show(expected)}: use host and port together as the key of a record, ` +
            "because a server has no id.",
        );
      };
      // One after the other, so that a race between announcements is not blamed on the key.
      const leaving = await announce(context, { host, port });
      for (const self of staying) await announce(context, self);
      await isListed([{ host, port }, ...staying]);
      await withdraw(context, leaving);
      await isListed(staying);
    },
  );

  it("one discovery can announce two instances", ["announce"], async (context) => {
    const one = context.instance(1);
    const two = context.instance(2);
    const observer = await context.settled();
    const discovery = await context.createAnnouncer();
    const advice = "announcements are independent: key them by instance, not by discovery";
    const [first] = await Promise.all([discovery.announce(one), discovery.announce(two)]);
    const found = await (await context.create()).lookup();
    check(find(found, one) && find(found, two), `a lookup after announcing two returned ${show(found)}: ${advice}.`);
    await observer.until([context.baselineInstance, one, two], advice);
    await withdraw(context, first);
    await observer.until([context.baselineInstance, two], "withdrawing one announcement must leave the other");
  });
});
