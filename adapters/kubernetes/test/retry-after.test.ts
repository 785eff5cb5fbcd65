import { expect, it } from "vitest";
import { VirtualClock } from "../../../packages/testkit/src/virtual-clock.js";
import { RetryAfter } from "../src/api/retry-after.js";

/** A server that always gives the same response. */
function open(status: number, header: string | undefined) {
  const clock = new VirtualClock();
  const retryAfter = new RetryAfter(clock);
  const seen = { sentAt: [] as number[], drained: 0 };
  const request = async () => {
    seen.sentAt.push(clock.now());
    return { status, retryAfter: header, drain: async () => seen.drained++ };
  };
  const ask = (maxDelayMs: number, signal = new AbortController().signal) =>
    clock.settle(retryAfter.ask(request, maxDelayMs, signal));
  return { ask, clock, retryAfter, seen };
}

it.each<[number, string | undefined, number, number[]]>([
  [429, "2", 4_000, [0, 2_000, 4_000]],
  [500, "10", 19_999, [0, 10_000]],
  [503, "0", 1_000, Array(11).fill(0)],
  [499, "1", 5_000, [0]],
  [429, undefined, 5_000, [0]],
  [429, "1.5", 5_000, [0]],
  [429, "-1", 5_000, [0]],
])(
  "a request with status %i and Retry-After %j, within %i ms, is sent at %j",
  async (status, header, maxDelayMs, sentAt) => {
    const { ask, seen } = open(status, header);
    expect(await ask(maxDelayMs)).toMatchObject({ status });
    expect(seen).toEqual({ sentAt, drained: sentAt.length - 1 });
  },
);

it("a delay holds back later requests, for at most five minutes", async () => {
  const { ask, clock, retryAfter, seen } = open(429, "86400");
  await ask(1_000);
  await clock.advance(298_999);
  expect([await ask(1_000), retryAfter.inMs]).toEqual([undefined, 1_001]);
  await ask(1_001);
  expect(seen.sentAt).toEqual([0, 300_000]);
  await clock.advance(400_000);
  expect(retryAfter.inMs).toBe(0);
});

it("an aborted request is not sent", async () => {
  const { ask, seen } = open(200, undefined);
  await expect(ask(1_000, AbortSignal.abort(new Error("no longer wanted")))).rejects.toThrow("no longer wanted");
  expect(seen.sentAt).toEqual([]);
});
