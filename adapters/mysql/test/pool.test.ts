import { expect, it, onTestFinished, vi } from "vitest";
import { Pool } from "../src/server/pool.js";
import type { Connection } from "../src/server/sources.js";

it("the connections of a burst close after ten seconds, also while single requests go on", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const open = vi.fn(async () => ({ stream: { destroyed: false } }) as Connection);
  const end = vi.fn();
  const pool = new Pool(
    { address: "db", host: "db", database: "shop", limit: 6, isBorrowed: false, open, end, close() {} },
    3_000,
  );
  const take = () => pool.take(new AbortController().signal, true);
  for (const connection of await Promise.all(Array.from({ length: 6 }, take))) pool.release(connection);
  for (let second = 0; second < 10; second++) {
    await vi.advanceTimersByTimeAsync(1_000);
    pool.release(await take());
  }
  expect(end).toHaveBeenCalledTimes(5);
  await vi.advanceTimersByTimeAsync(10_000);
  expect(end).toHaveBeenCalledTimes(6);
  expect(open).toHaveBeenCalledTimes(6);
});

it("a connection that waits for a distant renewal keeps the process alive no longer than any other", async () => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const stream = { destroyed: false, ref: vi.fn(), unref: vi.fn() };
  const [open, end] = [vi.fn(async () => ({ stream }) as unknown as Connection), vi.fn()];
  const source = { address: "db", host: "db", database: "shop", limit: 6, isBorrowed: false, open, end, close() {} };
  const pool = new Pool(source, 3_000, 120_000);
  const take = () => pool.take(new AbortController().signal, true);
  pool.release(await take());
  await vi.advanceTimersByTimeAsync(10_000);
  expect(stream.unref).toHaveBeenCalled();
  await vi.advanceTimersByTimeAsync(30_000);
  stream.ref.mockClear();
  await take();
  expect([open.mock.calls.length, stream.ref.mock.calls.length]).toEqual([1, 1]);
});
