import { expect, it, vi } from "vitest";
import { type Clock, DiscoveryError, defineDiscovery, formatEndpoint, sleep } from "../src/index.js";
import { Consumer } from "./support/consumer.js";
import { scriptedSource } from "./support/scripted-source.js";
import { world } from "./support/world.js";

it.for([
  { code: "UNAVAILABLE", afterMs: 0, stale: ["a:1"], first: ["a:1 at 0"] },
  { code: "TIMED_OUT", afterMs: 2_900, stale: ["a:1"], first: ["a:1 at 2000"] },
  { code: "TIMED_OUT", afterMs: 0, stale: ["a:1"], first: ["a:1 at 0"] },
  { code: "UNAVAILABLE", afterMs: 0, stale: [], first: [] },
  { code: "FORBIDDEN", afterMs: 0, stale: ["a:1"], first: [] },
] as const)(
  "a first session that fails with $code after $afterMs ms yields $first of $stale",
  async ({ afterMs, code, first, stale }) => {
    const { clock } = world();
    const discovery = defineDiscovery({
      name: "plugin",
      clock,
      lookup: () => sleep(clock, afterMs).then(() => Promise.reject(new DiscoveryError(code, "no leader"))),
      staleLookup: async () => stale,
    });
    const session = async () => {
      const seen: string[] = [];
      const read = async () => {
        for await (const listing of discovery.subscribe())
          seen.push(`${listing.map(formatEndpoint)} at ${clock.now()}`);
      };
      await expect(clock.settle(read())).rejects.toThrow("no leader");
      return seen;
    };
    expect([await session(), await session()]).toEqual([first, []]);
  },
);

/** A session that has not listed yet. */
async function starting(respond: (clock: Clock) => Promise<string[]>) {
  const { clock } = world();
  const staleLookup = vi.fn(() => respond(clock));
  const source = scriptedSource({ clock, staleLookup });
  const consumer = new Consumer(source.discovery.subscribe());
  await clock.advance(0);
  return { clock, consumer, session: source.current, staleLookup };
}

it("a stale listing that comes after the first real one is ignored", async () => {
  const { clock, consumer, session } = await starting((clock) => sleep(clock, 1_000).then(() => ["old:1"]));
  await clock.advance(2_500);
  session.push(["new:1"]);
  await clock.advance(1_000);
  expect(consumer.seen).toEqual([["new:1"]]);
});

it("a session makes one stale lookup, and keeps its own error if that fails too", async () => {
  const { clock, consumer, session, staleLookup } = await starting(() => Promise.reject(new Error("refused")));
  await clock.advance(2_500);
  session.fail(new DiscoveryError("UNAVAILABLE", "no leader"));
  await consumer.done;
  expect(consumer.error).toMatchObject({ message: "no leader" });
  expect(staleLookup).toHaveBeenCalledOnce();
});

it.each(["lists", "is refused"])("a session that %s at once leaves no timer for a stale lookup", async (what) => {
  const { clock, session, staleLookup } = await starting(async () => ["old:1"]);
  if (what === "lists") session.push(["new:1"]);
  else session.fail(new DiscoveryError("FORBIDDEN", "no access"));
  await clock.advance(0);
  expect([clock.pending, staleLookup.mock.calls]).toEqual([0, []]);
});
