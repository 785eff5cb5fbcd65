import { getEventListeners } from "node:events";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";
import { exchange } from "../src/net/exchange.js";
import { AddressBook } from "../src/resolve/address-book.js";
import { findTargets } from "../src/resolve/targets.js";

const reason = new Error("stopped");

it("an exchange whose signal has aborted opens no socket", async () => {
  const open = vi.fn(() => expect.unreachable());
  await expect(exchange(AbortSignal.abort(reason), open)).rejects.toBe(reason);
  expect(open).not.toHaveBeenCalled();
});

it("an exchange whose callback throws rejects, and closes its socket", async () => {
  const close = vi.fn();
  const exchanging = exchange(new AbortController().signal, ({ when }) => {
    queueMicrotask(
      when(() => {
        throw reason;
      }),
    );
    return close;
  });
  await expect(exchanging).rejects.toBe(reason);
  expect(close).toHaveBeenCalledOnce();
});

it("a settled exchange closes its socket once, ignores later events, and leaves no listener on its signal", async () => {
  const { signal } = new AbortController();
  const [close, late] = [vi.fn(), vi.fn()];
  const exchanging = exchange(signal, ({ reject, resolve, when }) => {
    queueMicrotask(() => {
      resolve("response");
      reject(reason);
      when(late)();
    });
    return close;
  });
  expect(await exchanging).toBe("response");
  expect([close.mock.calls, late.mock.calls, getEventListeners(signal, "abort")]).toEqual([[[]], [], []]);
});

it("an aborted query of a target is not taken for a target without addresses", async () => {
  const clock = new VirtualClock();
  const context = { book: new AddressBook(clock), clock, resolve: () => Promise.reject(reason) };
  await expect(findTargets(["n1.example"], ["A"], [], context)).rejects.toBe(reason);
});
