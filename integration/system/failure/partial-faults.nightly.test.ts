import { describe, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { findFaultyNetworks, Site } from "../../harness/network/site.ts";
import { BUSY_MACHINE_MS } from "../../harness/timeouts.ts";
import { allSeeAll, gone, startMembers } from "./support/cluster.ts";
import type { Member } from "./support/member.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);

/** Longer than failure detection and the default downing strategy take together. */
const LONG_MS = 5_000;

describe.skipIf(namespaces === undefined).concurrent("a network with a partial fault", () => {
  it("leaves all members reachable if one member refuses the connections of another", async (context) => {
    const { expect, onTestFinished } = context;
    const site = await Site.create(3, onTestFinished);
    const members = await startMembers(site);

    await Promise.all([site.refuse(1, 3), site.refuse(3, 1)]);
    await lasts(LONG_MS);

    expect(members.flatMap((member) => member.changesTo("unreachable", "leaving", "down", "removed"))).toEqual([]);
    await site.heal();
    await allSeeAll(members);
  });

  it("leaves all members reachable if one member does not receive the packets of another", async (context) => {
    const { expect, onTestFinished } = context;
    const site = await Site.create(3, onTestFinished);
    const members = await startMembers(site);

    await site.deafen(1, [3]);
    await lasts(LONG_MS);

    expect(members.flatMap((member) => member.changesTo("unreachable", "leaving", "down", "removed"))).toEqual([]);
    await site.heal();
    await allSeeAll(members);
  });

  it("has all members reachable again after it has healed, without downing", async (context) => {
    const { expect, onTestFinished } = context;
    const site = await Site.create(5, onTestFinished);
    const members = await startMembers(site, { downing: ["noDowning"] });
    const [left, right] = [members.slice(0, 2), members.slice(2)];

    await site.cut([1, 2], [3, 4, 5]);
    await Promise.all([...lose(left, right), ...lose(right, left)]);
    await site.heal();

    await allSeeAll(members);
    expect(gone(members)).toEqual([]);
  });
});

describe.skipIf(namespaces === undefined).concurrent("a network with a partition of one minute", () => {
  it("has all members reachable 10 s after it has healed, long before TCP would retry", async (context) => {
    const { expect, onTestFinished } = context;
    const site = await Site.create(3, onTestFinished);
    const members = await startMembers(site, { downing: ["noDowning"] });
    const [left, right] = [members.slice(0, 1), members.slice(1)];

    await site.cut([1], [2, 3]);
    await Promise.all([...lose(left, right), ...lose(right, left), lasts(60_000)]);
    await site.heal();

    // The simulation takes half of that.
    await allSeeAll(members, 10_000 + BUSY_MACHINE_MS);
    expect(gone(members)).toEqual([]);
  }, 300_000);
});

/** Resolves when each member of one group has marked each member of the other unreachable. */
function lose(these: readonly Member[], those: readonly Member[]): Promise<void>[] {
  return these.flatMap((one) => those.map(({ id }) => one.hasSeen(`${id} unreachable`)));
}

/** Waits in order to show that an event does not happen. */
const lasts = (ms: number) => new Promise((resolve) => setTimeout(resolve, ms));
