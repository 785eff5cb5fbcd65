import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { seededRandom } from "../../testkit/src/seeded-random.js";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { canAnnounce, exponentialBackoff } from "../src/adapter/index.js";
import { isSupervised } from "../src/combinators/supervision-status.js";
import {
  DiscoveryError,
  defineDiscovery,
  filter,
  inMemoryDiscovery,
  inspectDiscovery,
  merge,
  type ServiceDiscovery,
  type SuperviseOptions,
  type SupervisionStatus,
  sleep,
  supervise,
} from "../src/index.js";
import { Consumer } from "./support/consumer.js";
import { listing, scriptedSource } from "./support/scripted-source.js";
import { noJitter, world } from "./support/world.js";

function supervised(onOpen?: Parameters<typeof scriptedSource>[1], options: SuperviseOptions = {}) {
  const clock = new VirtualClock();
  const source = scriptedSource({ clock }, onOpen);
  const discovery = supervise(source.discovery, { clock, random: noJitter, ...options });
  return { clock, source, discovery };
}

/** The times at which sessions are opened within `ms`. */
async function openings(onOpen: Parameters<typeof scriptedSource>[1], ms: number, options?: SuperviseOptions) {
  const at: number[] = [];
  const { clock, discovery } = supervised((session) => {
    at.push(clock.now());
    onOpen?.(session);
  }, options);
  const consumer = new Consumer(discovery.subscribe());
  await clock.advance(ms);
  await discovery[Symbol.asyncDispose]();
  expect(clock.pending).toBe(0);
  return { at, consumer };
}

describe("supervised subscriptions", () => {
  it("an asynchronous subscribe that rejects fails its session, and does not end the process", async () => {
    const clock = new VirtualClock();
    const subscribe = () => Promise.reject(new Error("no registry")) as never;
    await using discovery = supervise({ name: "inline", lookup: async () => [], subscribe }, { clock });
    new Consumer(discovery.subscribe());
    await clock.advance(10);
    expect(discovery.status.lastError).toBeInstanceOf(DiscoveryError);
  });

  it("a failed session is opened again, the last listing stays, and only changes are listed", async () => {
    const { clock, source, discovery } = supervised();
    const consumer = new Consumer(discovery.subscribe());
    await promisesSettled();
    source.current.push(["a:1", "b:1"]);
    await promisesSettled();
    source.current.fail(new Error("connection reset"));
    await clock.advance(20_000);
    expect(source.sessions).toHaveLength(2);
    expect(consumer).toMatchObject({ state: "reading", seen: [["a:1", "b:1"]] });
    source.current.push(["b:1", "a:1"]);
    await promisesSettled();
    expect(consumer.seen).toHaveLength(1);
    source.current.push(["b:1"]);
    await promisesSettled();
    expect(consumer.seen).toEqual([["a:1", "b:1"], ["b:1"]]);
    await discovery[Symbol.asyncDispose]();
  });

  it("a session that ended by itself is opened again", async () => {
    const { clock, source, discovery } = supervised(listing("a:1"));
    const consumer = new Consumer(discovery.subscribe());
    await promisesSettled();
    source.current.end();
    await clock.advance(500);
    expect(source.sessions).toHaveLength(2);
    expect(discovery.status).toMatchObject({ state: "live", lastError: { code: "ENDED" } });
    expect(consumer).toMatchObject({ state: "reading", seen: [["a:1"]] });
    await discovery[Symbol.asyncDispose]();
  });

  it("a custom object of the right shape can be supervised and is opened again after it ends", async () => {
    const clock = new VirtualClock();
    let sessions = 0;
    const inline: ServiceDiscovery = {
      name: "inline",
      lookup: async () => [],
      async *subscribe() {
        sessions++;
        yield [{ host: "a", port: 1 }];
      },
    };
    const discovery = supervise(inline, { clock, random: noJitter });
    const consumer = new Consumer(discovery.subscribe());
    await clock.advance(1_000);
    expect(sessions).toBe(3);
    expect(consumer.seen).toEqual([["a:1"]]);
    await discovery[Symbol.asyncDispose]();
  });

  it("the delay doubles after each failure, up to half a minute", async () => {
    const { at } = await openings((session) => session.fail(new Error("refused")), 100_000);
    expect(at).toEqual([0, 500, 1_500, 3_500, 7_500, 15_500, 31_500, 61_500, 91_500]);
  });

  it("the delay varies by up to a fifth", async () => {
    const gaps: number[] = [];
    for (let seed = 1; seed <= 50; seed++) {
      const { at } = await openings((session) => session.fail(new Error("refused")), 600, {
        random: seededRandom(seed),
      });
      gaps.push(at[1] as number);
    }
    expect(Math.min(...gaps)).toBeGreaterThanOrEqual(400);
    expect(Math.max(...gaps)).toBeLessThanOrEqual(600);
    expect(new Set(gaps).size).toBe(50);
  });

  it("the backoff starts again after a listing, and only then", async () => {
    let session = 0;
    const { at } = await openings((opened) => {
      session++;
      if (session === 4) opened.push(["a:1"]);
      opened.fail(new Error("refused"));
    }, 6_000);
    expect(at).toEqual([0, 500, 1_500, 3_500, 4_000, 5_000]);
  });

  it("sessions that end at once are opened with a delay for any backoff", async () => {
    const backoff = { delayMs: () => 0 };
    const { clock, source, discovery } = supervised((session) => session.end(), { backoff });
    new Consumer(discovery.subscribe());
    await promisesSettled();
    expect(source.sessions).toHaveLength(1);
    expect(clock.pending).toBe(1);
    await discovery[Symbol.asyncDispose]();
  });

  it("an error that is not retryable is retried with the longest delay, as its cause can be corrected", async () => {
    let session = 0;
    const { at, consumer } = await openings((opened) => {
      if (++session < 3) opened.fail(new DiscoveryError("FORBIDDEN", "needs the verb watch"));
      else opened.push(["a:1"]);
    }, 70_000);
    expect(at).toEqual([0, 30_000, 60_000]);
    expect(consumer.seen).toEqual([["a:1"]]);
  });

  it("a given backoff is used, also for its longest delay", async () => {
    const backoff = exponentialBackoff({ initialMs: 100, maxMs: 1_000, jitter: 0, settleAfter: 2, settledMs: 9_000 });
    const refusing = await openings((session) => session.fail(new Error("refused")), 10_000, { backoff });
    expect(refusing.at).toEqual([0, 100, 250, 9_250]);
    const forbidden = (session: { fail(error: unknown): void }) => session.fail(new DiscoveryError("FORBIDDEN", "no"));
    expect((await openings(forbidden, 10_000, { backoff })).at).toEqual([0, 9_000]);
  });

  it("a session has half a minute for its first listing, even if it ignores its signal", async () => {
    const clock = new VirtualClock();
    let sessions = 0;
    const stuck: ServiceDiscovery = {
      name: "stuck",
      lookup: async () => [],
      async *subscribe() {
        sessions++;
        await new Promise(() => {});
        yield [];
      },
    };
    const discovery = supervise(stuck, { clock, random: noJitter });
    new Consumer(discovery.subscribe());
    await clock.advance(30_000);
    expect(discovery.status).toMatchObject({ state: "retrying", lastError: { code: "TIMED_OUT", adapter: "stuck" } });
    await clock.advance(500);
    expect(sessions).toBe(2);
    await discovery[Symbol.asyncDispose]();
    expect(clock.pending).toBe(0);
  });

  it("a session with a listing stays open for any time without a change", async () => {
    const { clock, source, discovery } = supervised(listing("a:1"));
    new Consumer(discovery.subscribe());
    await clock.advance(86_400_000);
    expect(source.sessions).toHaveLength(1);
    expect(discovery.status).toMatchObject({ state: "live", failures: 0 });
    await discovery[Symbol.asyncDispose]();
  });

  it("the time for the first listing can be unlimited", async () => {
    const { clock, source, discovery } = supervised(undefined, { firstListingMs: Number.POSITIVE_INFINITY });
    new Consumer(discovery.subscribe());
    await clock.advance(86_400_000);
    expect(source.sessions).toHaveLength(1);
    expect(discovery.status.state).toBe("opening");
    await discovery[Symbol.asyncDispose]();
  });

  it("an invalid listing ends the session", async () => {
    const clock = new VirtualClock();
    const inline = {
      name: "inline",
      lookup: async () => [],
      async *subscribe() {
        yield "nonsense";
      },
    } as unknown as ServiceDiscovery;
    const discovery = supervise(inline, { clock });
    const consumer = new Consumer(discovery.subscribe());
    await promisesSettled();
    expect(consumer.state).toBe("reading");
    expect(discovery.status).toMatchObject({ state: "retrying", lastError: { code: "INVALID_RESPONSE" } });
    await discovery[Symbol.asyncDispose]();
  });

  it("after an abort, the iteration ends without an error and without a timer, also during a delay", async () => {
    for (const onOpen of [listing("a:1"), (session: { end(): void }) => session.end()]) {
      const { clock, source, discovery } = supervised(onOpen);
      const abort = new AbortController();
      const consumer = new Consumer(discovery.subscribe({ signal: abort.signal }));
      await promisesSettled();
      abort.abort();
      await consumer.done;
      expect(consumer.state).toBe("ended");
      await clock.advance(60_000);
      expect(source.sessions).toHaveLength(1);
      expect([source.open, clock.pending]).toEqual([0, 0]);
    }
  });
});

describe("several subscribers", () => {
  it("subscribers share one session, and a later one starts with the last valid listing", async () => {
    const { clock, source, discovery } = supervised();
    const first = new Consumer(discovery.subscribe());
    await promisesSettled();
    source.current.push(["a:1"]);
    await promisesSettled();
    source.current.fail(new Error("lost"));
    await promisesSettled();
    const second = new Consumer(discovery.subscribe());
    await promisesSettled();
    expect(second.seen).toEqual([["a:1"]]);
    await clock.advance(500);
    source.current.push(["b:1"]);
    await promisesSettled();
    expect([first.last, second.last]).toEqual([["b:1"], ["b:1"]]);
    expect(source.sessions).toHaveLength(2);
    await discovery[Symbol.asyncDispose]();
  });

  it("the session ends with the last subscriber, and the next subscriber opens a new one", async () => {
    const { source, discovery } = supervised(listing("a:1"));
    const aborts = [new AbortController(), new AbortController()];
    for (const { signal } of aborts) new Consumer(discovery.subscribe({ signal }));
    await promisesSettled();
    aborts[0]?.abort();
    await promisesSettled();
    expect(source.open).toBe(1);
    aborts[1]?.abort();
    await promisesSettled();
    expect(source.open).toBe(0);
    expect(discovery.status.state).toBe("idle");
    const again = new Consumer(discovery.subscribe());
    await promisesSettled();
    expect(again.seen).toEqual([["a:1"]]);
    expect(source.sessions).toHaveLength(2);
    await discovery[Symbol.asyncDispose]();
  });

  it("all subscribers get reports of malformed records", async () => {
    const { source, discovery } = supervised();
    const heard: string[] = [];
    for (const name of ["one", "other"])
      new Consumer(discovery.subscribe({ report: ({ code }) => heard.push(`${name} ${code}`) }));
    await promisesSettled();
    source.current.push(["?"]);
    await promisesSettled();
    expect(heard).toEqual(["one MALFORMED_RECORD", "other MALFORMED_RECORD"]);
    await discovery[Symbol.asyncDispose]();
  });
});

describe("status of a supervised discovery", () => {
  it("the status has the state, the last valid listing with its age, the last error and the next retry", async () => {
    const { clock, source, discovery } = supervised();
    expect(discovery.status).toMatchObject({ state: "idle", failures: 0 });
    expect(discovery.status.listing).toBeUndefined();
    new Consumer(discovery.subscribe());
    await promisesSettled();
    expect(discovery.status).toMatchObject({ state: "opening", failures: 0 });

    source.current.push(["a:1"]);
    await clock.advance(10_000);
    expect(discovery.status).toMatchObject({ state: "live", listing: [{ host: "a", port: 1 }], listingAgeMs: 0 });
    expect(discovery.status.lastError).toBeUndefined();

    source.current.fail(new Error("connection reset"));
    await clock.advance(200);
    expect(discovery.status).toMatchObject({
      state: "retrying",
      listing: [{ host: "a", port: 1 }],
      listingAgeMs: 200,
      lastError: { code: "UNAVAILABLE", message: "scripted: connection reset" },
      failures: 1,
      retryInMs: 300,
    });

    await clock.advance(2_300);
    expect(discovery.status).toMatchObject({ state: "opening", listingAgeMs: 2_500, failures: 1 });
    expect(discovery.status.retryInMs).toBeUndefined();

    source.current.push(["a:1"]);
    await promisesSettled();
    expect(discovery.status).toMatchObject({
      state: "live",
      listingAgeMs: 0,
      failures: 0,
      lastError: { code: "UNAVAILABLE" },
    });
    await discovery[Symbol.asyncDispose]();
    expect(discovery.status.state).toBe("idle");
  });

  it("listeners get each change of the status until they are removed", async () => {
    const changes: string[] = [];
    const note = (who: string) => (status: SupervisionStatus) => changes.push(`${who} ${status.state}`);
    const { clock, source, discovery } = supervised(listing("a:1"), { onChange: note("option") });
    const leave = discovery.watchStatus(note("watcher"));
    const abort = new AbortController();
    new Consumer(discovery.subscribe({ signal: abort.signal }));
    await promisesSettled();
    leave();
    source.current.fail(new Error("lost"));
    await clock.advance(500);
    abort.abort();
    await promisesSettled();
    expect(changes.filter((change) => change.startsWith("watcher"))).toEqual(["watcher opening", "watcher live"]);
    expect(changes.filter((change) => change.startsWith("option"))).toEqual(
      ["opening", "live", "retrying", "opening", "live", "idle"].map((state) => `option ${state}`),
    );
  });

  it("the status can be found through any stack of combinators", async () => {
    const { discovery } = supervised();
    expect(isSupervised(discovery)).toBe(true);
    expect(isSupervised(inMemoryDiscovery())).toBe(false);
    expect(inspectDiscovery(discovery)).toEqual({
      name: "scripted",
      status: discovery.status,
      sources: [{ name: "scripted", status: undefined, sources: [] }],
    });
  });
});

describe("supervise", () => {
  it("supervising a supervised discovery returns it and adds the listener", async () => {
    const { discovery } = supervised(listing("a:1"));
    const states: string[] = [];
    expect(supervise(discovery, { onChange: ({ state }) => states.push(state) })).toBe(discovery);
    new Consumer(discovery.subscribe());
    await promisesSettled();
    expect(states).toEqual(["opening", "live"]);
    await discovery[Symbol.asyncDispose]();
  });

  it("a lookup is passed on without a retry", async () => {
    const memory = inMemoryDiscovery(["a:1"]);
    const discovery = supervise(memory);
    expect(await discovery.lookup()).toEqual([{ host: "a", port: 1 }]);
    await memory[Symbol.asyncDispose]();
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "DISPOSED" });
  });

  it("a supervised discovery can announce if its source can", async () => {
    const memory = inMemoryDiscovery();
    const discovery = supervise(memory);
    const announcement = await discovery.announce({ host: "self", port: 1 });
    expect(memory.listing).toEqual([{ host: "self", port: 1 }]);
    await announcement[Symbol.asyncDispose]();
    expect(memory.listing).toEqual([]);
    expect(canAnnounce(supervised().discovery)).toBe(false);
  });

  it("dispose() withdraws announcements, ends sessions and disposes the source", async () => {
    const memory = inMemoryDiscovery(["a:1"]);
    const discovery = supervise(memory);
    await discovery.announce({ host: "self", port: 1 });
    const consumer = new Consumer(discovery.subscribe());
    await promisesSettled();
    await discovery[Symbol.asyncDispose]();
    expect(consumer.state).toBe("ended");
    expect(memory.listing).toEqual([{ host: "a", port: 1 }]);
    await expect(memory.lookup()).rejects.toMatchObject({ code: "DISPOSED" });
  });
});

it("supervision waits for a first listing as long as the timeoutMs of a combined source allows", async () => {
  const { clock, options } = world();
  const lookup = () => sleep(clock, 100_000).then(() => ["a:9"]);
  const slow = defineDiscovery({ name: "slow", timeoutMs: 120_000, lookup, clock });
  await using supervised = supervise(merge([filter(slow, () => true)], options), options);
  const first = supervised.subscribe()[Symbol.asyncIterator]().next();
  await clock.advance(101_000);
  expect(supervised.status).toMatchObject({ state: "live", lastError: undefined });
  await first;
});

describe("a discovery that has worked, and is then refused,", () => {
  /** The first delays. Each session has a listing for `liveMs`, if that is defined, and then fails. */
  async function delays(sessionOf: (number: number) => { liveMs?: number; isOutage?: boolean }) {
    const clock = new VirtualClock();
    const seen: number[] = [];
    const source: ServiceDiscovery = {
      name: "refusing",
      lookup: async () => [],
      async *subscribe() {
        const { liveMs, isOutage } = sessionOf(seen.length);
        if (liveMs !== undefined) yield [];
        await sleep(clock, liveMs ?? 0);
        throw new DiscoveryError(isOutage ? "UNAVAILABLE" : "FORBIDDEN", "no");
      },
    };
    const onChange = ({ retryInMs }: SupervisionStatus) => retryInMs && seen.push(retryInMs);
    await using discovery = supervise(source, { clock, random: noJitter, onChange });
    new Consumer(discovery.subscribe());
    await clock.advance(60_000);
    return seen.slice(0, 7);
  }
  const ORDINARY = [500, 1_000, 2_000, 4_000, 8_000, 16_000, 30_000];

  it("has the ordinary backoff", async () => {
    expect(await delays((number) => (number === 0 ? { liveMs: 10 } : {}))).toEqual(ORDINARY);
  });

  it("backs off if it may list, but not watch", async () => {
    expect(await delays(() => ({ liveMs: 10 }))).toEqual(ORDINARY);
  });

  it("backs off until a session outlasts the delay before it", async () => {
    expect(await delays(() => ({ liveMs: 1_000 }))).toEqual([500, 500, 500, 500, 500, 500, 500]);
    expect(await delays(() => ({ liveMs: 500 }))).toEqual(ORDINARY);
  });

  it("does not count the delay after an outage as that of a refusal", async () => {
    const seen = await delays((number) => ({
      isOutage: number > 0 && number < 5,
      ...(number % 5 === 0 && { liveMs: 600 }),
    }));
    expect(seen.slice(4, 6)).toEqual([8_000, 500]);
  });

  it("has the shortest delay each time that its token expires", async () => {
    expect(await delays(() => ({ liveMs: 4_000 }))).toEqual(ORDINARY.map(() => 500));
  });

  it("has the shortest delay if a server refuses while it starts after an outage", async () => {
    const seen = await delays((number) => ({ isOutage: number < 5, ...(number === 0 && { liveMs: 10 }) }));
    expect(seen.slice(4)).toEqual([8_000, 500, 1_000]);
  });
});

it("the first listing has 5 s more than the longest timeoutMs of all sources", async () => {
  const { a, clock, options } = world();
  const silent = { ...scriptedSource({ clock }).discovery, timeoutMs: 40_000 };
  await using supervised = supervise({ ...silent, sources: [a, silent] }, options);
  new Consumer(supervised.subscribe());
  await clock.advance(45_000);
  expect(supervised.status.lastError).toMatchObject({
    code: "TIMED_OUT",
    message: expect.stringMatching(/first listing.* 45000 ms/),
  });
});

it("the listing in the status stays the same object until it changes", async () => {
  const { clock, source, discovery } = supervised();
  new Consumer(discovery.subscribe());
  await clock.advance(0);
  source.current.push(["a:1"]);
  source.current.end();
  await clock.advance(0);
  const { listing } = discovery.status;
  await clock.until(() => source.open === 1);
  source.current.push(["a:1"]);
  await clock.advance(0);
  expect([discovery.status.state, discovery.status.listing === listing]).toEqual(["live", true]);
  await discovery[Symbol.asyncDispose]();
});
