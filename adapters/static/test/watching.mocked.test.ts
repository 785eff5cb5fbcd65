import { EventEmitter } from "node:events";
import type { DiscoveryError } from "@rollcall/core";
import { VirtualClock } from "@rollcall/testkit";
import { expect, it, vi } from "vitest";
import { timesToRead } from "../src/watched-file.js";

const watch = vi.hoisted(() => vi.fn());
vi.mock("node:fs", () => ({ watch }));

/** Follows a directory in virtual time, and records the times at which the file would be read. */
function watching() {
  const watcher = Object.assign(new EventEmitter(), { close: vi.fn() });
  watch.mockImplementation((_, onChange) => watcher.on("change", onChange));
  const clock = new VirtualClock();
  const abort = new AbortController();
  const problems: DiscoveryError[] = [];
  const times: number[] = [];
  const options = { name: "static(nodes)", file: "/etc/nodes", pollMs: 5000, settleMs: 100, clock };
  const run = async () => {
    for await (const _ of timesToRead({ ...options, signal: abort.signal, report: problems.push.bind(problems) }))
      times.push(clock.now());
  };
  const running = run();
  const stop = () => {
    abort.abort();
    return running;
  };
  return { watcher, clock, problems, times, stop };
}

it("a file is read at once, once for a burst of events in its directory, and after pollMs without any", async () => {
  const { watcher, clock, times, stop } = watching();
  for (const at of [1000, 1010, 1020]) clock.schedule(at, () => watcher.emit("change"));
  await clock.advance(7000);
  await stop();
  expect(times).toEqual([0, 1050, 6100]);
  expect(watch).toHaveBeenLastCalledWith("/etc", expect.any(Function));
  expect([watcher.close.mock.calls.length, clock.pending]).toEqual([1, 0]);
});

it("a watch that fails later is closed and reported, and the file is read at once and then polled", async () => {
  const { watcher, clock, problems, times, stop } = watching();
  const cause = new Error("EPERM");
  clock.schedule(1000, () => watcher.emit("error", cause));
  await clock.advance(7000);
  expect(watcher.close).toHaveBeenCalledOnce();
  await stop();
  expect(times).toEqual([0, 1050, 6100]);
  expect(problems).toMatchObject([{ code: "UNAVAILABLE", adapter: "static(nodes)", cause }]);
});
