import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { type InstanceLike, listingChannel } from "../src/index.js";
import { conflatingChannel } from "../src/runtime/conflating-channel.js";
import { collectGarbage } from "./support/collect-garbage.js";

const numbers = (onEnd = () => {}) => conflatingChannel<number>(Object.is, onEnd);

describe("conflatingChannel", () => {
  it("a slow consumer gets only the newest value", async () => {
    const channel = numbers();
    for (const value of [1, 2, 3]) channel.push(value);
    expect(await channel.next()).toEqual({ done: false, value: 3 });
  });

  it("waiting consumers get the values in turn", async () => {
    const channel = numbers();
    const [first, second, third] = [channel.next(), channel.next(), channel.next()];
    channel.push(1);
    channel.push(2);
    channel.end();
    expect(await first).toEqual({ done: false, value: 1 });
    expect(await second).toEqual({ done: false, value: 2 });
    expect(await third).toEqual({ done: true, value: undefined });
  });

  it("a pending value is dropped if the next one equals the consumer's last value", async () => {
    const channel = numbers();
    channel.push(1);
    await channel.next();
    channel.push(2);
    channel.push(1);
    let got = false;
    void channel.next().then(() => {
      got = true;
    });
    await promisesSettled();
    expect(got).toBe(false);
  });

  it("the pending value comes before the end or the error, and the error is thrown once", async () => {
    const ending = numbers();
    ending.push(1);
    ending.end();
    expect(await ending.next()).toEqual({ done: false, value: 1 });
    expect(await ending.next()).toEqual({ done: true, value: undefined });

    const failing = numbers();
    failing.push(1);
    failing.fail(new Error("lost"));
    expect(await failing.next()).toEqual({ done: false, value: 1 });
    await expect(failing.next()).rejects.toThrow("lost");
    expect(await failing.next()).toEqual({ done: true, value: undefined });
  });

  it("close() drops the pending value and a pending error", async () => {
    const channel = numbers();
    channel.push(1);
    channel.fail(new Error("lost"));
    channel.close();
    expect(await channel.next()).toEqual({ done: true, value: undefined });
  });

  it("the end is reported once, and later calls are ignored", async () => {
    let ends = 0;
    const channel = numbers(() => ends++);
    const waiting = channel.next();
    await channel.return();
    channel.push(1);
    channel.end();
    channel.fail(new Error("late"));
    channel.close();
    expect(await waiting).toEqual({ done: true, value: undefined });
    expect(await channel.next()).toEqual({ done: true, value: undefined });
    expect(ends).toBe(1);
  });

  it("the consumer ends with the newest value and never gets the same one twice in a row", async () => {
    const steps = fc.array(
      fc.oneof(fc.record({ push: fc.integer({ min: 0, max: 3 }) }), fc.constant("read" as const)),
      {
        minLength: 1,
        maxLength: 40,
      },
    );
    await fc.assert(
      fc.asyncProperty(steps, async (script) => {
        const channel = numbers();
        const seen: number[] = [];
        let newest: number | undefined;
        const read = () => channel.next().then(({ done, value }) => done || seen.push(value as number));
        for (const step of script) {
          if (step === "read") void read();
          else {
            newest = step.push;
            channel.push(newest);
          }
        }
        await promisesSettled();
        channel.end();
        for (let left = 0; left < 2; left++) await read();
        expect(seen.at(-1)).toBe(newest);
        expect(seen.filter((value, index) => index > 0 && value === seen[index - 1])).toEqual([]);
      }),
    );
  });
});

describe("listingChannel", () => {
  it("a list is copied when it is pushed", async () => {
    const channel = listingChannel();
    const live = new Set<InstanceLike>(["a:1"]);
    channel.push(live);
    live.add("b:1");
    expect((await channel.next()).value).toEqual(["a:1"]);
  });

  it("the channel ends when its signal aborts, or at once if it has", async () => {
    const abort = new AbortController();
    const channel = listingChannel(abort.signal);
    channel.push(["a:1"]);
    const waiting = [await channel.next(), channel.next()];
    abort.abort();
    expect(await waiting[1]).toEqual({ done: true, value: undefined });
    channel.push(["b:1"]);
    expect((await channel.next()).done).toBe(true);
    expect((await listingChannel(AbortSignal.abort()).next()).done).toBe(true);
  });

  it("a value that is not a list is passed on, so that the consumer gets the error", async () => {
    const channel = listingChannel();
    channel.push(undefined as unknown as InstanceLike[]);
    expect(await channel.next()).toEqual({ done: false, value: undefined });
  });

  it.each(["end", "fail", "return"] as const)("after %s, the channel has no listener on its signal", async (how) => {
    const { signal } = new AbortController();
    let listeners = 0;
    signal.addEventListener = () => listeners++;
    signal.removeEventListener = () => listeners--;
    const channel = listingChannel(signal);
    expect(listeners).toBe(1);
    await channel[how]?.(undefined as never);
    expect(listeners).toBe(0);
  });

  it("the channel holds one listing at most", async () => {
    const channel = listingChannel();
    const held: WeakRef<object>[] = [];
    for (let push = 0; push < 100_000; push++) {
      const listing = Object.freeze([`node-${push}:1`]);
      if (push % 1_000 === 0) held.push(new WeakRef(listing));
      channel.push(listing);
    }
    await promisesSettled();
    collectGarbage();
    expect(held.filter((ref) => ref.deref() !== undefined)).toEqual([]);
    expect((await channel.next()).value).toEqual(["node-99999:1"]);
    channel.end();
    expect((await channel.next()).done).toBe(true);
  });
});
