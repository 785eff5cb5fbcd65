import type { Clock } from "@rollcall/core";
import { TurnScheduler } from "@rollcall/core/internal";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { BusyClock } from "../../../core/test/support/busy-clock.js";
import type { MembershipChange } from "../../../membership/src/members/member.js";
import { Membership } from "../../../membership/src/members/membership.js";
import { inShort, member } from "../../../membership/test/support/nodes.js";
import { type ClusterEvent, ClusterEvents } from "../../src/node/cluster-events.js";

/** Events, with a membership that follows the published changes. */
function feed(buffered = 1_000, clock: Clock = new VirtualClock()) {
  let membership = Membership.empty;
  const events = new ClusterEvents(
    () => ({ kind: "snapshot", membership, leader: undefined }),
    buffered,
    new TurnScheduler(clock),
  );
  const join = (...numbers: number[]) => {
    for (const number of numbers) {
      const change: MembershipChange = { kind: "membership", member: member(number, "up"), from: undefined, to: "up" };
      membership = membership.apply(change);
      events.publish(change);
    }
  };
  return { events, join };
}

function show(event: ClusterEvent): string {
  if (event.kind === "snapshot") return `snapshot of ${event.membership.size}`;
  return event.kind === "lagged" ? `missed ${event.missed}` : inShort(event);
}

async function read(subscription: AsyncIterator<ClusterEvent>, count: number): Promise<string[]> {
  const seen: string[] = [];
  for (let at = 0; at < count; at++) {
    const { done, value } = await subscription.next();
    seen.push(done ? "end" : show(value));
  }
  return seen;
}

describe("subscriptions to events", () => {
  it("a subscription begins with a snapshot, and yields every change in order", async () => {
    const { events, join } = feed();
    join(1, 2);
    const subscription = events[Symbol.asyncIterator]();
    join(3, 4);
    expect(await read(subscription, 3)).toEqual(["snapshot of 2", "3: unknown → up", "4: unknown → up"]);
  });

  it("a subscription waits for changes, even for several reads at once", async () => {
    const { events, join } = feed();
    const subscription = events[Symbol.asyncIterator]();
    const reads = Promise.all([1, 2, 3].map(() => subscription.next()));
    join(1, 2);
    expect((await reads).map(({ value }) => show(value))).toEqual([
      "snapshot of 0",
      "1: unknown → up",
      "2: unknown → up",
    ]);
  });

  it("subscribers read at their own pace", async () => {
    const { events, join } = feed();
    const [slow, fast] = [events[Symbol.asyncIterator](), events[Symbol.asyncIterator]()];
    join(1);
    expect(await read(fast, 2)).toEqual(["snapshot of 0", "1: unknown → up"]);
    await fast.return?.();
    join(2);
    expect(await read(slow, 3)).toEqual(["snapshot of 0", "1: unknown → up", "2: unknown → up"]);
  });

  it("a slow subscriber receives the number of missed events and a new snapshot", async () => {
    const { events, join } = feed(3);
    const subscription = events[Symbol.asyncIterator]();
    join(1, 2, 3, 4, 5);
    expect(await read(subscription, 1)).toEqual(["missed 6"]);
    join(6);
    expect(await read(subscription, 2)).toEqual(["snapshot of 5", "6: unknown → up"]);
  });

  it("the buffer of a subscription is limited", async () => {
    const { events, join } = feed(10);
    const subscription = events[Symbol.asyncIterator]();
    for (let round = 0; round < 1_000; round++) join(1, 2, 3, 4, 5);
    join(6);
    void events.end();
    const all: string[] = [];
    for await (const event of { [Symbol.asyncIterator]: () => subscription }) all.push(show(event));
    expect(all).toEqual(["missed 5002", "snapshot of 6"]);
  });

  it("a subscription can lag more than once", async () => {
    const { events, join } = feed(2);
    const subscription = events[Symbol.asyncIterator]();
    join(1, 2);
    expect(await read(subscription, 2)).toEqual(["missed 3", "snapshot of 2"]);
    join(3, 4, 5);
    expect(await read(subscription, 2)).toEqual(["missed 3", "snapshot of 5"]);
  });

  it("a subscription yields all events before its end", async () => {
    const { events, join } = feed();
    const subscription = events[Symbol.asyncIterator]();
    join(1);
    events.end();
    join(2);
    expect(await read(subscription, 4)).toEqual(["snapshot of 0", "1: unknown → up", "end", "end"]);
  });

  it("a waiting subscription ends with the system", async () => {
    const { events } = feed();
    const subscription = events[Symbol.asyncIterator]();
    await subscription.next();
    const waiting = subscription.next();
    events.end();
    expect(await waiting).toEqual({ done: true, value: undefined });
  });

  it("a subscription after the end yields a snapshot and ends", async () => {
    const { events, join } = feed();
    join(1);
    events.end();
    expect(await read(events[Symbol.asyncIterator](), 2)).toEqual(["snapshot of 1", "end"]);
  });

  it("a subscriber that takes time for each of many events does not block the event loop", async () => {
    const time = new VirtualClock();
    const clock = new BusyClock(time);
    const { events, join } = feed(1_000, clock);
    const subscription = events[Symbol.asyncIterator]();
    join(...Array.from({ length: 250 }, (_, at) => at + 1));
    let read = 0;
    void (async () => {
      for await (const _ of subscription) {
        clock.work(1);
        read++;
      }
    })();
    await time.until(() => read === 251);
    expect(clock.longestTurnMs).toBeLessThan(60);
  });

  it("a subscription receives nothing after its loop has ended", async () => {
    const { events, join } = feed();
    const subscription = events[Symbol.asyncIterator]();
    for await (const event of { [Symbol.asyncIterator]: () => subscription }) {
      expect(event.kind).toBe("snapshot");
      break;
    }
    join(1);
    expect(await read(subscription, 1)).toEqual(["end"]);
  });
});
