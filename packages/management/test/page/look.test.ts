import { expect, it, onTestFinished, vi } from "vitest";
import { look } from "../../src/page/client/net/look.js";

/** Makes a look over a link on which each request takes this long. @returns how many requests it has sent */
async function requestsOfLook(ms: number, failure?: Error): Promise<number> {
  const read = vi.fn(async () => {
    await new Promise((resolve) => setTimeout(resolve, ms));
    if (failure) throw failure;
    return { nodes: [{ explanation: { status: "up", members: [], failureDetector: { doubts: [] } } }] };
  });
  const looking = look({ read } as never).catch(() => {});
  await vi.advanceTimersByTimeAsync(ms - 1);
  const requests = read.mock.calls.length;
  await vi.runAllTimersAsync();
  await looking;
  return requests;
}

it("sends one request at a time after a failed look, because the link may have become slow", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  await requestsOfLook(100);
  expect(await requestsOfLook(5_700, new Error("timed out"))).toBe(2);
  expect(await requestsOfLook(5_700)).toBe(1);
});
