import { type ServiceInstance, sleep, systemClock } from "@rollcall/core";
import { check } from "../../verdict.js";
import { type CaseContext, group } from "../context/case-context.js";
import { UnaidedWatch } from "../context/unaided-watch.js";

const NEEDS = ["changes", "quietWatch"] as const;
const AGAIN = "if a watch fires only once, set it again each time";
/** Enough for a watch to report a change, in milliseconds. */
const REPORTING_MS = 1_000;

/** Changes that the watch of an adapter has to report without the help of a poll. */
export const watches = group("watches", (it) => {
  it("a discovery has no watch if the harness says that it only polls", ["changes"], async (context) => {
    const reason = context.harness.without?.quietWatch;
    if (reason === undefined || !context.canStopPolling) return;
    await context.addBaseline();
    const watcher = await context.settled(await context.createWithoutPolling());
    watcher.ask();
    await context.addInstance(1);
    await sleep(systemClock, REPORTING_MS);
    check(
      !watcher.hasAnswer,
      `without.quietWatch says ${JSON.stringify(reason)}, but a change has arrived without a poll: remove that entry, ` +
        "so that the suite tests the watch.",
    );
  });

  it("a watch reports each new and each removed instance", NEEDS, (context) =>
    UnaidedWatch.play(context, async (watch) => {
      const [one, two, three] = [place(context, 1), place(context, 2), place(context, 3)];
      await context.add(one);
      const watcher = await watch.subscribe([one]);
      const removals = "report removed records too";
      await watch.reports(watcher, () => context.add(two), [one, two], "report new records");
      await watch.reports(watcher, () => context.add(three), [one, two, three], AGAIN);
      await watch.reports(watcher, () => context.remove(one), [two, three], removals);
      await watch.reports(watcher, () => context.remove(three), [two], `${removals}, also those that came later`);
    }),
  );

  it("a watch reports each change of metadata", [...NEEDS, "metadata"], (context) =>
    UnaidedWatch.play(context, async (watch) => {
      const one = (release: string) => ({ ...context.instance(1), metadata: { release } });
      const two = (release: string) => ({ ...context.instance(2), metadata: { release } });
      await context.add(one("1"));
      const watcher = await watch.subscribe([one("1")]);
      const content = "watch the content of the records too, not only their names";
      await watch.reports(watcher, () => context.add(one("2")), [one("2")], content);
      await watch.reports(watcher, () => context.add(one("3")), [one("3")], AGAIN);
      await watch.reports(watcher, () => context.add(two("1")), [one("3"), two("1")], "report new records");
      const later = "also watch the content of records that come after the first listing";
      await watch.reports(watcher, () => context.add(two("2")), [one("3"), two("2")], later);
    }),
  );

  it("a watch that began before the service existed reports its first instance", NEEDS, (context) =>
    UnaidedWatch.play(context, async (watch) => {
      const one = place(context, 1);
      const watcher = await watch.subscribe([]);
      const [add, remove] = [() => context.add(one), () => context.remove(one)];
      await watch.reports(watcher, add, [one], "if the service does not exist yet, watch for its creation");
      await watch.reports(watcher, remove, [], "once the service exists, watch its records");
      await watch.reports(watcher, add, [one], "go on watching after the last instance has gone");
    }),
  );

  it("a watch that loses its connection misses no change, or its subscription fails", [...NEEDS, "door"], (context) =>
    UnaidedWatch.play(context, async (watch) => {
      const { door } = context;
      const [one, two, three] = [place(context, 1), place(context, 2), place(context, 3)];
      await context.add(one);
      const discovery = await context.createWithoutPolling();
      const before = await watch.subscribe([one], discovery);
      door.refuse();
      await context.add(two);
      await door.open();
      const advice =
        "a client that reconnects by itself misses the changes in between: throw when the connection is lost";
      await before.followsOrFails([one, two], advice, watch.withinMs);
      const after = await watch.subscribe([one, two], discovery);
      await watch.reports(after, () => context.add(three), [one, two, three], "set the watch anew in each session");
    }),
  );
});

/** An instance without metadata, for the cases that only look at who is listed. */
function place(context: CaseContext, number: number): ServiceInstance {
  const { metadata: _, ...instance } = context.instance(number);
  return instance;
}
