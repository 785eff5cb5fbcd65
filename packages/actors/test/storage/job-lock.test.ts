import { expect, it, vi } from "vitest";
import { JobLock } from "../../src/storage/job-lock.js";
import { storeBench } from "../support/store-bench.js";

function job(isBusy = false) {
  const bench = storeBench();
  const session = {
    requests: bench.queue,
    add() {},
    enter: vi.fn(async () => ({})),
    confirm: vi.fn(async () => true),
    isRefused: vi.fn(() => false),
    close: vi.fn(),
    release: vi.fn(),
  };
  const context = { name: "report", isBusy: () => isBusy, mayReturn: () => true };
  return { ...bench, session, lock: new JobLock(session as never, context) };
}

it("the write of a job returns false and changes nothing if another instance has claimed its record", async () => {
  const { clock, database, lock, plant, queue } = job();
  const id = { collection: "shop/schedule", key: "report" };
  const { version } = await clock.settle(queue.claim(id));
  await plant(id, "theirs");
  expect(await clock.settle(lock.write({ id, version }, "ours", new AbortController().signal))).toBe(false);
  expect([database.read(id)?.state, queue.refusals.fenced]).toEqual(["theirs", 0]);
});

it("a job whose permit is lost locks its slot again, and keeps the new lock", async () => {
  const { lock, session } = job();
  session.confirm.mockResolvedValueOnce(false);
  await lock.hold();
  expect(session.enter).toHaveBeenCalledTimes(2);
  expect(session.close).toHaveBeenCalledOnce();
  expect(session.release).not.toHaveBeenCalled();
});

it.each([
  ["an idle job gives its slot to another cluster that asks", false, false, 1],
  ["a busy job lets another cluster wait for its slot", true, false, 0],
  ["a busy job gives its slot up if the request is urgent", true, true, 1],
])("%s", async (_, isBusy, isUrgent, releases) => {
  const { clock, lock, session } = job(isBusy);
  await lock.hold();
  lock.vacate(0, isUrgent);
  await clock.advance(1);
  expect(session.release).toHaveBeenCalledTimes(releases);
});

it("a job gives its slot up when the store of its node is refused", async () => {
  const { clock, lock, session } = job();
  await lock.hold();
  session.isRefused.mockReturnValue(true);
  lock.setCordoned(true);
  await clock.advance(1);
  expect(session.release).toHaveBeenCalledOnce();
});
