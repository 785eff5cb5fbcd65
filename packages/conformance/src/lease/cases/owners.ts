import { check } from "../../verdict.js";
import { group, KEY, pause } from "../context/context.js";

/** Owners that ask at the same time. */
export const RIVALS = 8;
/** Keys that differ only in characters that a registry could treat specially. */
export const SIMILAR_KEYS = ["a", "A", "a/b", "a%2Fb", "a b", "a+b", "ä", "a.", "a?b=c", "a#b"];

/** One owner at a time. */
export const owners = group("owners", (it) => {
  it("a free key is given to the owner that asks for it", [], async (context) => {
    const held = await context.take(await context.create(), "a");
    check(held.key === KEY && held.owner === "a", "a held lease must have the key and the owner of the request.");
    check(!held.lost.aborted, "lost has aborted, although the key was just acquired.");
  });

  it("a held key is not given to another owner", [], async (context) => {
    await context.take(await context.create(), "a");
    await context.staysHeld(await context.create(), "take must write only if the key is free, in one atomic step");
  });

  it("of owners that ask at once, one gets the key", [], async (context) => {
    const leases = await Promise.all(Array.from({ length: RIVALS }, () => context.create()));
    const answers = await Promise.all(leases.map((lease, index) => context.ask(lease, `rival-${index}`)));
    const winners = answers.filter((held) => held !== undefined);
    check(
      winners.length === 1,
      `${winners.length} of ${RIVALS} owners got the key: compare and write in one transaction.`,
    );
  });

  it("each key has an owner of its own", [], async (context) => {
    const lease = await context.create();
    const other = await context.create();
    for (const [index, key] of SIMILAR_KEYS.entries()) await context.take(lease, `owner-${index}`, key);
    for (const key of SIMILAR_KEYS) {
      check(!(await context.ask(other, "intruder", key)), `another owner got the key ${JSON.stringify(key)}.`);
    }
  });

  it("an owner that already holds the key gets it again, and its earlier lease is lost", [], async (context) => {
    const before = await context.take(await context.create(), "a");
    const lease = await context.create();
    const after = await context.take(lease, "a");
    check(after.token > before.token, `the token ${after.token} must be higher than the earlier one, ${before.token}.`);
    await pause(lease.ttlMs);
    check(before.lost.aborted, "renew must resolve with false for the earlier lease, although the owner is the same.");
    await before.release();
    await context.staysHeld(
      await context.create(),
      "the earlier lease of the same owner released it: give must compare the acquisition, not only the owner",
    );
    await after.release();
  });

  it("a successor gets the key at once under the name of an owner that has crashed", ["door"], async (context) => {
    const { lease, door } = await context.createWithDoor();
    const before = await context.take(lease, "a");
    await door.refuse();
    const after = await context.ask(await context.create(), "a");
    check(after, "the successor did not get the key: take must compare the owner's name, not its process or session.");
    check(after.token > before.token, `the token ${after.token} must be higher than the earlier one, ${before.token}.`);
    await context.staysHeld(await context.create(), "the successor must hold it");
  });
});
