import type { ClusterSystem } from "@rollcall/cluster";
import {
  type ActorRef,
  DistributedActor,
  type DurableStorage,
  hasTask,
  receptionKey,
  startTask,
  withOptions,
} from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it } from "vitest";

const WRITES = {
  set: (storage) => storage.set("seats", 9),
  delete: (storage) => storage.delete("seats"),
  clear: (storage) => storage.clear(),
  flush: (storage) => storage.flush(),
  setAlarm: (storage) => storage.setAlarm("end", 0),
  deleteAlarm: (storage) => storage.deleteAlarm("end"),
  startTask: (storage) => startTask(storage, "mail"),
  append: (storage) => storage.list("log").append(9),
} satisfies Record<string, (storage: DurableStorage) => unknown>;

class Show extends DistributedActor.with("sell", "compare", "sendQuery", "stop", {
  queries: ["seats", "all", "twice", "write"],
}) {
  async sell(seats: number, ms = 0): Promise<void> {
    const { clock, storage } = this.context;
    storage.set("seats", seats);
    storage.list("log").append(...Array.from({ length: seats }, () => seats));
    storage.setAlarm("end", this.context.now() + 1e6);
    if (ms === 0) return;
    startTask(storage, "mail");
    await sleep(clock, ms);
  }

  async compare(other: string | Pick<ActorRef<Desk>, "seats">): Promise<void> {
    this.context.storage.set("seats", 7);
    await sleep(this.context.clock, 100);
    throw new Error(`saw ${await (typeof other === "string" ? this.context.entity(Show, other) : other).seats()}`);
  }

  sendQuery(): void {
    this.context.storage.send(this.context.entity(Show, "b")).seats();
  }

  async stop(): Promise<number> {
    void this.context.stop();
    return await this.context.entity(Show, this.context.key).seats();
  }

  seats(): number {
    return this.context.storage.get<number>("seats") ?? 0;
  }

  async all(): Promise<unknown[]> {
    const { storage } = this.context;
    const { length } = await storage.list("log").slice();
    return [storage.names(), storage.lists(), length, storage.getAlarm("end") !== undefined, hasTask(storage, "mail")];
  }

  async twice(ms: number): Promise<number[]> {
    const first = this.seats();
    await sleep(this.context.clock, ms);
    return [first, this.seats()];
  }

  async write(how: keyof typeof WRITES): Promise<void> {
    await sleep(this.context.clock, 1);
    WRITES[how](this.context.storage);
  }

  onAlarm(): void {}

  async onTask(): Promise<void> {
    await sleep(this.context.clock, 1_000);
  }
}

class Desk extends DistributedActor.with("stop", { queries: ["seats"] }) {
  readonly #events: string[];

  constructor(events: string[]) {
    super();
    this.#events = events;
  }

  async seats(ms = 0): Promise<number> {
    await sleep(this.context.clock, ms, this.context.signal);
    this.#events.push("read");
    return 0;
  }

  stop(): void {
    void this.context.stop();
  }

  override onStop(): void {
    this.#events.push("stopped");
  }
}

async function setUp() {
  const world = new SimulatedCluster({ backend: true });
  const [owner, caller] = [await world.start(), await world.start()];
  const local = entities(owner).host("show", { actor: Show, store: true });
  const shows = entities(caller).proxy("show", Show);
  await world.clock.advance(3_000);
  const settle = <Result>(call: Promise<Result>) => world.clock.settle(call);
  expect(await settle(shows.get("a").seats())).toBe(0);
  return Object.assign(world, { caller, local, owner, settle, show: shows.get("a"), shows });
}

it("a query responds during a slow method, and sees its values, lists, alarms and tasks only after its commit", async () => {
  await using world = await setUp();
  const { settle, show } = world;
  const selling = show.sell(200, 3_000);
  await world.clock.advance(100);
  expect(await settle(show.all())).toEqual([[], [], 0, false, false]);
  await settle(selling);
  expect(await settle(show.all())).toEqual([["seats"], ["log"], 200, true, true]);
  await world.clock.advance(5_000);
  expect(await settle(show.all())).toEqual([["seats"], ["log"], 200, true, false]);
});

it("a query sees the writes of finished methods, and responds when they are confirmed", async () => {
  await using world = await setUp();
  const { settle } = world;
  const show = world.local.get("a");
  await settle(show.sell(1));
  world.store.stall();
  const afterFirst = show.sell(2).then(() => show.seats());
  await world.clock.advance(50);
  const afterSecond = show.sell(3).then(() => show.seats());
  await world.clock.advance(50);
  const during = show.seats();
  await world.clock.advance(1_000);
  expect(await Promise.race([during, "waits"])).toBe("waits");
  world.store.recover();
  expect(await settle(Promise.all([afterFirst, afterSecond, during]))).toEqual([3, 3, 3]);
});

it("an asynchronous query reads one commit, and does not delay writes", async () => {
  await using world = await setUp();
  const { settle, show } = world;
  const reading = show.twice(2_000);
  expect(await settle(Promise.race([reading, show.sell(1).then(() => show.seats())]))).toBe(1);
  expect(await settle(reading)).toEqual([0, 0]);
});

it("each write in a query throws, and so does a send to a query", async () => {
  await using world = await setUp();
  const { settle, show } = world;
  for (const how of Object.keys(WRITES) as (keyof typeof WRITES)[])
    await expect(settle(show.write(how)), how).rejects.toThrow(/write of .* is a query, so it cannot/);
  await expect(settle(show.sendQuery())).rejects.toThrow("a send drops the result");
});

it("two methods look each other up without a deadlock or an early commit", async () => {
  await using world = await setUp();
  const { settle, show, shows } = world;
  const outcomes = await settle(
    Promise.all([show.compare("b").catch(String), shows.get("b").compare("a").catch(String)]),
  );
  expect(outcomes).toEqual([expect.stringContaining("saw 0"), expect.stringContaining("saw 0")]);
  expect(await settle(show.seats())).toBe(0);
});

it("a query through a received reference or a pool is no early commit", async () => {
  await using world = await setUp();
  const { caller, owner, settle, show } = world;
  const [desk, key] = [caller.spawn(Desk, []), receptionKey<Desk>("desks")];
  const pool = owner.pool(key);
  class Pooling extends Show.with("ask") {
    ask(): Promise<void> {
      return this.compare(pool);
    }
  }
  const pooling = entities(owner).host("pooling", { actor: Pooling, store: true }).get("a");
  caller.receptionist.register(key, desk);
  await world.clock.advance(3_000);
  await expect(settle(show.compare(desk))).rejects.toThrow("saw 0");
  await expect(settle(pooling.ask())).rejects.toThrow("saw 0");
  expect(await settle(Promise.all([show.seats(), pooling.seats()]))).toEqual([0, 0]);
});

it("a query with an idempotency key reads again each time", async () => {
  await using world = await setUp();
  const { settle, show } = world;
  const keyed = withOptions(show, { idempotencyKey: "k" });
  expect([await settle(keyed.seats()), await settle(show.sell(1).then(() => keyed.seats()))]).toEqual([0, 1]);
});

it("a stopping entity serves queries during its last call, and leaves unfinished ones to the next instance", async () => {
  await using world = await setUp();
  const { settle, show } = world;
  const reading = show.twice(2_000);
  await settle(show.sell(1));
  expect([await settle(show.stop()), await settle(reading)]).toEqual([1, [1, 1]]);
});

it("a query in progress survives a planned move", async () => {
  await using world = await setUp();
  const keys = [..."abcdef"];
  const reading = Promise.all(
    keys.map((key) => withOptions(world.shows.get(key), { timeoutMs: 60_000 }).twice(10_000)),
  );
  entities(await world.start()).host("show", { actor: Show, store: true });
  await world.clock.advance(3_000);
  await world.settle(world.owner.shutdown());
  expect(await world.settle(reading)).toEqual(keys.map(() => [0, 0]));
});

it.each([false, true])(
  "a replaced owner neither begins a query nor lets a response leave (backend: %s)",
  async (backend) => {
    await using world = new SimulatedCluster({ backend, discovery: !backend });
    const { clock } = world;
    const host = (system: ClusterSystem) => {
      const store = backend || world.storeOf(system);
      return withOptions(system.singleton.host("show", { actor: Show, store }), { timeoutMs: 90_000 });
    };
    const [owner, other, third] = [await world.start(), await world.start(), await world.start()];
    const old = host(owner);
    await clock.settle(old.sell(1));
    const next = host(other);
    await clock.advance(5_000);
    const begun = old.twice(60_000).catch(() => "failed");
    await clock.advance(10);
    world.store.cutOff([owner.cluster.self.host]);
    world.network.partition([owner.cluster.self.host], [other.cluster.self.host, third.cluster.self.host]);
    await clock.advance(30_000);
    await clock.settle(next.sell(2));
    const late = old.seats().catch(() => "failed");
    await clock.advance(90_000);
    expect([await begun, await late]).toEqual(["failed", "failed"]);
  },
);

it("a query gets the error of a start that fails", async () => {
  class Broken extends Show {
    override async onStart(): Promise<void> {
      await sleep(this.context.clock, 100);
      throw new Error("no stage");
    }
  }
  await using world = await setUp();
  const broken = entities(world.owner).host("broken", { actor: Broken, store: true });
  await expect(world.settle(broken.get("a").seats())).rejects.toThrow("no stage");
});

it("hung queries are limited until their callers give up, and a plain actor stops after the awaited ones", async () => {
  await using world = await setUp();
  const { caller, owner, settle } = world;
  const events: string[] = [];
  const desk = caller.resolve(Desk, String(owner.spawn({ actor: Desk, mailboxSize: 2 }, events)));
  const codes = await settle(Promise.all([1, 2, 3].map(() => desk.seats(1e9).catch(({ code }) => code))));
  expect(codes).toEqual(["TIMED_OUT", "TIMED_OUT", "MAILBOX_FULL"]);
  await settle(Promise.all([desk.seats(1_000), desk.stop()]));
  expect(events).toEqual(["read", "stopped"]);
});

it("a stop waits for a query only until the node of its caller is down", async () => {
  let hasStopped = false;
  class Slow extends DistributedActor.with("end", { queries: ["hang"] }) {
    hang(): Promise<void> {
      return new Promise(() => {});
    }

    end(): void {
      void this.context.stop();
    }

    override onStop(): void {
      hasStopped = true;
    }
  }
  await using world = new SimulatedCluster({ discovery: true });
  const [owner, caller] = [await world.start(), await world.start()];
  const slow = owner.singleton.host("slow", Slow);
  await world.clock.advance(5_000);
  void Promise.allSettled([caller.singleton.proxy("slow", Slow).hang()]);
  await world.clock.advance(100);
  await world.clock.settle(slow.end());
  world.kill(caller);
  await world.clock.advance(4_000);
  expect(hasStopped).toBe(true);
});
