import { getEventListeners } from "node:events";
import { describe, expect, it, vi } from "vitest";
import { hintChannel } from "../src/adapter/index.js";

const keys = (count: number) => Array.from({ length: count }, (_, at) => `key-${at}`);

describe("a channel of hints", () => {
  it.each<[string, (string | undefined)[], (string | undefined)[]]>([
    ["each key once", ["a", "b", "a"], ["a", "b"]],
    ["256 keys", keys(256), keys(256)],
    ["a hint for all records in place of more keys", keys(258), [undefined]],
    ["a key of 512 characters", ["k".repeat(512)], ["k".repeat(512)]],
    ["a hint for all records in place of a longer key", ["k".repeat(513)], [undefined]],
    ["only the hint for all records among keys", ["a", undefined, "b"], [undefined]],
  ])("yields %s", async (_, pushed, yielded) => {
    const channel = hintChannel(new AbortController().signal, () => {});
    for (const key of pushed) channel.push(key);
    channel.end();
    expect(await Array.fromAsync(channel)).toEqual(yielded);
  });

  it("yields keys again after a hint for all records, and throws its error after them", async () => {
    const channel = hintChannel(new AbortController().signal, () => {});
    const hints = channel[Symbol.asyncIterator]();
    channel.push();
    expect(await hints.next()).toEqual({ done: false, value: undefined });
    channel.push("a");
    channel.fail(new Error("lost"));
    expect(await hints.next()).toEqual({ done: false, value: "a" });
    await expect(hints.next()).rejects.toThrow("lost");
  });

  it.each(["abort", "end", "fail"] as const)("cleans up once after %s, and leaves no listener", async (how) => {
    const abort = new AbortController();
    const onEnd = vi.fn();
    const channel = hintChannel(abort.signal, onEnd);
    const reading = Promise.allSettled([Array.fromAsync(channel)]);
    if (how === "abort") abort.abort();
    else channel[how](new Error("lost"));
    await reading;
    expect(getEventListeners(abort.signal, "abort")).toEqual([]);
    abort.abort();
    expect(onEnd).toHaveBeenCalledOnce();
  });
});
