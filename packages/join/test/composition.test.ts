import { type Clock, inMemoryDiscovery, systemClock } from "@rollcall/core";
import { exponentialBackoff } from "@rollcall/core/adapter";
import type { DependencyContainer } from "tsyringe";
import { beforeEach, describe, expect, it, onTestFinished } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { seededRandom } from "../../testkit/src/seeded-random.js";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { registerJoinDefaults } from "../src/composition.js";
import { createJoinScheduler, JOIN_TOKENS, type JoinScheduler } from "../src/index.js";
import { connectionRefused, FakeJoiner } from "./support/fake-joiner.js";
import { FakeMembership } from "./support/fake-membership.js";
import { A, B, C, D } from "./support/scheduler-world.js";

// tsyringe needs a Reflect polyfill, which this package brings.
const { container: globalContainer } = await import("tsyringe");

let container: DependencyContainer;
let clock: VirtualClock;
let joiner: FakeJoiner;
let membership: FakeMembership;

beforeEach(() => {
  container = globalContainer.createChildContainer();
  clock = new VirtualClock();
  joiner = new FakeJoiner(clock);
  membership = new FakeMembership("me");
  container.register(JOIN_TOKENS.joiner, { useValue: joiner });
  container.register(JOIN_TOKENS.membership, { useValue: membership });
  container.register<Clock>(JOIN_TOKENS.clock, { useValue: clock });
});

async function startWith(...listing: string[]): Promise<JoinScheduler> {
  if (listing.length > 0) container.register(JOIN_TOKENS.discovery, { useValue: inMemoryDiscovery(listing) });
  const scheduler = createJoinScheduler(container);
  onTestFinished(() => scheduler.stop());
  scheduler.start();
  await promisesSettled();
  return scheduler;
}

describe("schedulers from a container", () => {
  it("a missing joiner or membership is named in the error", () => {
    const empty = globalContainer.createChildContainer();
    expect(() => createJoinScheduler(empty)).toThrow(/joiner.*JOIN_TOKENS\.joiner/);
    empty.register(JOIN_TOKENS.joiner, { useValue: joiner });
    expect(() => createJoinScheduler(empty)).toThrow(/membership.*JOIN_TOKENS\.membership/);
  });

  it("a scheduler works without a discovery", async () => {
    const scheduler = await startWith();
    expect(scheduler.explain().situation.code).toBe("NO_DISCOVERY");
  });

  it("the default clock is the clock of the process", () => {
    const defaults = globalContainer.createChildContainer();
    registerJoinDefaults(defaults);
    expect(defaults.resolve(JOIN_TOKENS.clock)).toBe(systemClock);
  });

  it("a given part replaces a default, and yields to what the container or a parent has", () => {
    const child = container.createChildContainer();
    const limits = { spreadMs: 7 };
    registerJoinDefaults(child, { limits, selfId: "me", clock: systemClock });
    const parts = [child.resolve(JOIN_TOKENS.limits), child.resolve(JOIN_TOKENS.selfId)];
    expect([...parts, child.resolve(JOIN_TOKENS.clock) === clock]).toEqual([limits, "me", true]);
  });

  it("a given part yields to the application's container, but not to the defaults of a system", () => {
    const system = container.createChildContainer();
    registerJoinDefaults(system, { selfId: "default", limits: { spreadMs: 1 } });
    const own = system.createChildContainer().registerInstance(Symbol.for("@rollcall/join.application"), container);
    registerJoinDefaults(own, { selfId: "me", clock: systemClock });
    const parts = [own.resolve(JOIN_TOKENS.selfId), own.resolve(JOIN_TOKENS.limits)];
    expect([...parts, own.resolve(JOIN_TOKENS.clock) === clock]).toEqual(["me", { spreadMs: 1 }, true]);
  });

  it("the tokens are the same in each copy of the package", () => {
    for (const [name, token] of Object.entries(JOIN_TOKENS)) expect(token).toBe(Symbol.for(`@rollcall/join.${name}`));
  });

  it("the given container stays unchanged", () => {
    createJoinScheduler(container);
    expect(container.isRegistered(JOIN_TOKENS.policy, true)).toBe(false);
    expect(container.resolve(JOIN_TOKENS.joiner)).toBe(joiner);
  });

  it("schedulers of two systems share only what the parent container has", async () => {
    const made: unknown[] = [];
    container.register(JOIN_TOKENS.random, {
      useFactory: () => {
        const random = seededRandom(1);
        made.push(random);
        return random;
      },
    });
    createJoinScheduler(container);
    // One for the scheduler and its policy together.
    expect(made).toHaveLength(1);
    createJoinScheduler(container);
    expect(made).toHaveLength(2);
    expect(made[0]).not.toBe(made[1]);
  });

  it.each(["before", "after"])("a part that is registered %s the defaults is used", async (order) => {
    const policy = { choose: () => [] };
    if (order === "after") registerJoinDefaults(container);
    container.register(JOIN_TOKENS.policy, { useValue: policy });
    if (order === "before") registerJoinDefaults(container);
    await startWith(A);
    expect(joiner.tried).toEqual([]);
  });
});

describe("replacing a part of the scheduler", () => {
  it("a registered joiner is used", async () => {
    const other = new FakeJoiner(clock);
    container.register(JOIN_TOKENS.joiner, { useValue: other });
    await startWith(A);
    expect(joiner.tried).toEqual([]);
    expect(other.tried).toEqual([A]);
  });

  it("a registered membership is used", async () => {
    const other = new FakeMembership("me");
    other.add("node-a", A);
    container.register(JOIN_TOKENS.membership, { useValue: other });
    await startWith(A);
    expect(joiner.tried).toEqual([]);
  });

  it("a registered discovery is used", async () => {
    await startWith(A, B);
    expect(joiner.tried.toSorted()).toEqual([A, B]);
  });

  it("a registered selfId is used", async () => {
    container.register(JOIN_TOKENS.selfId, { useValue: "me" });
    const [host = "", port] = A.split(":");
    container.register(JOIN_TOKENS.discovery, {
      useValue: inMemoryDiscovery([{ host, port: Number(port), id: "me" }, B]),
    });
    await startWith();
    expect(joiner.tried).toEqual([B]);
  });

  it("a registered clock is used", async () => {
    joiner.behaviour = (endpoint, attempt) => attempt.fail(connectionRefused(endpoint));
    await startWith(A);
    expect(joiner.attempts).toHaveLength(1);
    await clock.advance(13);
    expect(joiner.attempts).toHaveLength(2);
  });

  it("a registered random source is used", async () => {
    const orderWith = async (seed: number) => {
      container.register(JOIN_TOKENS.random, { useValue: seededRandom(seed) });
      joiner = new FakeJoiner(clock);
      container.register(JOIN_TOKENS.joiner, { useValue: joiner });
      await startWith(A, B, C, D);
      return joiner.tried;
    };
    const order = await orderWith(1);
    expect(await orderWith(1)).toEqual(order);
    expect(await orderWith(2)).not.toEqual(order);
  });

  it("a registered backoff is used", async () => {
    container.register(JOIN_TOKENS.backoff, { useValue: { delayMs: (failures) => failures * 1000 } });
    joiner.behaviour = (endpoint, attempt) => attempt.fail(connectionRefused(endpoint));
    await startWith(A);
    await clock.advance(6000);
    expect(joiner.triedAt(A)).toEqual([0, 1000, 3000, 6000]);
  });

  it("a registered permanent backoff is used", async () => {
    const everySecond = exponentialBackoff({ initialMs: 1000, factor: 1, maxMs: 1000, jitter: 0 });
    container.register(JOIN_TOKENS.permanentBackoff, { useValue: everySecond });
    joiner.behaviour = (_, attempt) => attempt.answer({ kind: "rejected", code: "WRONG_SYSTEM", reason: "" });
    await startWith(A);
    await clock.advance(3000);
    expect(joiner.triedAt(A)).toEqual([0, 1000, 2000, 3000]);
  });

  it("a registered policy is used", async () => {
    const last = { choose: (candidates: readonly { host: string; port: number }[]) => candidates.slice(-1) };
    container.register(JOIN_TOKENS.policy, { useValue: last });
    await startWith(A, B, C);
    expect(joiner.tried).toEqual([C]);
  });

  it("a registered logger is used", async () => {
    const said: string[] = [];
    const say = (_: object, message: string) => said.push(message);
    container.register(JOIN_TOKENS.logger, { useValue: { debug: say, info: say, warn: say } });
    await startWith(A);
    expect(said).toContain("trying to join");
  });

  it("registered limits are used", async () => {
    container.register(JOIN_TOKENS.limits, { useValue: { maxConcurrentJoins: 2 } });
    await startWith(A, B, C);
    expect(joiner.attempts).toHaveLength(2);
  });

  it("these tests cover all tokens", () => {
    expect(Object.keys(JOIN_TOKENS).toSorted()).toEqual(
      [
        "backoff",
        "clock",
        "discovery",
        "joiner",
        "limits",
        "logger",
        "membership",
        "permanentBackoff",
        "policy",
        "random",
        "selfId",
      ].toSorted(),
    );
  });
});
