import { describe, expect, it, vi } from "vitest";
import { SubscriptionLog } from "../src/subscription-log.js";

describe("the log of subscriptions", () => {
  it("lists the present ones after a number, in pages that fit into a message", () => {
    const log = new SubscriptionLog(500);
    const [a, b, c, d] = ["a".repeat(200), "b".repeat(200), "c".repeat(200), "d".repeat(200)];
    for (const name of [a, b, c, d, a]) log.add(name);
    log.remove(c);
    expect(log.after(0)).toEqual({ upTo: 5, names: [b, d], hasMore: true });
    expect(log.after(5)).toEqual({ upTo: 6, names: [a], hasMore: false });
  });

  it("does not look at earlier subscriptions to find the latest one", () => {
    const log = new SubscriptionLog(1_000_000);
    for (let at = 0; at < 10_000; at++) log.add(`user:${at}`);
    const get = vi.spyOn(Map.prototype, "get");
    const { names } = log.after(log.last - 1);
    const lookups = get.mock.calls.length;
    get.mockRestore();
    expect({ names, lookups }).toEqual({ names: ["user:9999"], lookups: 1 });
  });
});
