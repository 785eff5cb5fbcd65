import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, receptionKey, type SingletonAllocation } from "@rollcall/cluster/actors";
import { entities, workers } from "@rollcall/entities";
import { managementHandler } from "@rollcall/management";
import { schedule } from "@rollcall/schedule";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { Replication } from "../../actors/src/kinds/receptionist/replication.js";
import { ask } from "./support/ask.js";

const KINDS = ["entity", "job", "pool", "singleton", "worker"];
const POOL = receptionKey<Work>("work");

class Work extends DistributedActor.with("do") {
  readonly #note: () => void;

  /** Entities and workers get their key first. */
  constructor(_key: string, note: () => void) {
    super();
    this.#note = note;
  }

  do(): void {
    this.#note();
  }
}

class Resident extends Work {
  onActivate(): void {
    this.do();
  }
}

class Worker extends Work {
  async run(signal: AbortSignal): Promise<void> {
    this.do();
    await new Promise((resolve) => signal.addEventListener("abort", resolve));
  }
}

interface Release {
  readonly version?: string | undefined;
  readonly check?: (node: ServiceNode) => unknown;
  readonly checksAfterMs?: number;
  readonly allocation?: SingletonAllocation;
}

/** Hosts each kind of work, and notes what has run on it. */
class ServiceNode {
  readonly system: ClusterSystem;
  readonly runs: string[] = [];
  readonly callAll: () => Promise<unknown>;
  readiness = async () => 0;

  constructor(system: ClusterSystem, { allocation }: Release) {
    const note = (kind: string) => () => void this.runs.push(kind);
    const orders = entities(system).host("order", { actor: Resident, store: true }, note("entity"));
    const singleton = system.singleton.host("one", { actor: Resident, allocation }, "", note("singleton"));
    workers(system).host("worker", { actor: Worker, count: 6 }, note("worker"));
    schedule(system, "job", "*/5 * * * * *", note("job"), { store: true });
    system.receptionist.register(POOL, system.spawn(Work, "", note("pool")));
    const callsOf = (key: number) => [orders.get(`${key}`).do(), system.pool(POOL).do(), singleton.do()];
    this.system = system;
    this.callAll = () => Promise.all(Array.from({ length: 30 }, (_, key) => callsOf(key)).flat());
  }

  /** The kinds of work that have run here since the last call. */
  takeKinds(): string[] {
    return [...new Set(this.runs.splice(0))].sort();
  }
}

class Service extends SimulatedCluster {
  constructor() {
    super({ backend: true });
  }

  async add(release: Release = {}): Promise<ServiceNode> {
    const { check = () => true, checksAfterMs, version } = release;
    const system = await this.start({ configure: (settings) => void Object.assign(settings.node, { version }) });
    const node = new ServiceNode(system, release);
    if (checksAfterMs !== undefined) await this.work(node, checksAfterMs).then(() => node.takeKinds());
    const handler = managementHandler(system, { requireToken: false, ready: { payments: () => check(node) } });
    node.readiness = async () => (await this.clock.settle(ask(handler, "/ready"))).status;
    return node;
  }

  /** Lets the time pass, and then calls each kind. Rejects if a call fails. */
  async work(caller: ServiceNode, ms = 12_000): Promise<void> {
    await this.clock.advance(ms);
    await this.clock.settle(caller.callAll());
  }
}

describe("a node whose readiness checks have never passed", () => {
  it.each([
    ["without versions", undefined, undefined],
    ["with versions", "1", "2"],
  ])("gets no work while another host is there, %s", async (_, before, version) => {
    await using world = new Service();
    const [old, leaver] = [await world.add({ version: before }), await world.add({ version: before })];
    await world.work(old);
    const broken = [await world.add({ version, check: () => false }), await world.add({ version, check: () => false })];
    await world.work(old);
    await world.clock.settle(leaver.system.shutdown());
    for (const node of [old, ...broken]) await world.work(node);
    expect(broken.map((node) => node.takeKinds())).toEqual([[], []]);
    expect(old.takeKinds()).toEqual(KINDS);
    expect(broken[0]?.system.cluster.explain().actors?.extensions?.probation).toEqual({ failedChecks: ["payments"] });
    const findings = await world.clock.settle(
      ask(managementHandler(old.system, { requireToken: false }), "/metrics/findings"),
    );
    expect(JSON.stringify(findings)).toContain("NODE_NEVER_READY");
  });

  it("takes its share when they pass, without a probe, and keeps that share when they fail again", async () => {
    await using world = new Service();
    const old = await world.add();
    await world.work(old);
    let isWarm = false;
    const next = await world.add({ check: () => isWarm });
    await world.work(old);
    expect(next.takeKinds()).toEqual([]);
    isWarm = true;
    await world.work(old);
    expect(next.takeKinds()).toEqual(["entity", "pool", "worker"]);
    isWarm = false;
    old.takeKinds();
    expect(await next.readiness()).toBe(503);
    await world.work(old);
    expect([next.takeKinds(), old.runs.includes("worker")]).toEqual([["entity", "pool"], false]);
  });

  it.each([1, 3])("becomes ready by a check that calls actors, if %i such nodes start alone", async (length) => {
    await using world = new Service();
    const nodes = await Promise.all(Array.from({ length }, () => world.add({ check: (node) => node.callAll() })));
    await world.clock.advance(12_000);
    for (const node of nodes) expect(await node.readiness()).toBe(200);
  });

  it.each(["leaves", "crashes"])("works from when the last other host %s until another is ready", async (end) => {
    await using world = new Service();
    const old = await world.add();
    await world.work(old);
    const broken = await world.add({ check: () => false });
    await world.work(old);
    if (end === "crashes") world.kill(old.system);
    else await world.clock.settle(Promise.all([old.system.shutdown(), broken.callAll()]));
    await world.work(broken, 45_000);
    expect(broken.takeKinds()).toEqual(KINDS);
    const restored = await world.add();
    await world.work(restored);
    broken.takeKinds();
    await world.work(restored);
    expect([broken.takeKinds(), restored.takeKinds()]).toEqual([[], KINDS]);
  });

  it.each([
    ["gives its work back if they fail", false],
    ["moves nothing if they pass", true],
  ])("and whose program adds them late %s", async (_, passes) => {
    await using world = new Service();
    const old = await world.add();
    await world.work(old);
    const check = () => new Promise((resolve) => world.clock.schedule(200, () => resolve(passes)));
    const next = await world.add({ check, checksAfterMs: 12_000 });
    await world.work(old);
    expect(next.takeKinds()).toEqual(passes ? ["entity", "pool"] : []);
  });

  it("leaves the occurrences of a job to the only other host while that restarts", async () => {
    await using world = new Service();
    const old = await world.add();
    await world.work(old);
    const broken = await world.add({ check: () => false });
    await world.work(old);
    world.kill(old.system);
    await world.clock.advance(20_000);
    const restarted = await world.add();
    await world.work(restarted, 5_000);
    expect(broken.runs).not.toContain("job");
    expect(restarted.runs.filter((kind) => kind === "job").length).toBeGreaterThanOrEqual(4);
  });

  it("does not take itself for the only host while the other one is slow", async () => {
    await using world = new Service();
    const old = await world.add();
    await world.work(old);
    const { system } = await world.add({ check: () => false });
    // So the node is up before it has heard of any host.
    const deaf = vi.spyOn(Replication.prototype, "receive").mockReturnValue();
    onTestFinished(() => deaf.mockRestore());
    await world.clock.advance(4_000);
    const { actors, status } = system.cluster.explain();
    expect([status, actors?.extensions?.entities]).toMatchObject(["up", { order: { hostedBy: [] } }]);
  });

  it("runs a singleton whose allocation accepts no other host", async () => {
    await using world = new Service();
    const allocation: SingletonAllocation = {
      name: "second",
      choose: ({ candidates }) => candidates.find(({ attributes }) => attributes?.version === "2")?.node,
    };
    const old = await world.add({ allocation, version: "1" });
    await world.clock.advance(12_000);
    const next = await world.add({ allocation, version: "2", check: () => false });
    await world.work(old);
    expect(next.takeKinds()).toEqual(["singleton"]);
  });
});

it.each([
  [
    "1",
    "2",
    /:\d+ has version 1, and this node has version 2\. .* add a method in one release and call it in the next/,
  ],
  [undefined, undefined, /may run another release .* settings\.node\.version .* add a method in one release/],
])(
  "a method that version %s lacks fails for version %s with the rule for deploys",
  async (before, version, message) => {
    class Newer extends DistributedActor.with("undo") {
      undo(): void {}
    }
    await using world = new Service();
    await world.work(await world.add({ version: before }));
    const next = await world.add({ version, check: () => false });
    await world.work(next);
    const call = entities(next.system).proxy("order", Newer).get("1").undo();
    const expected = { code: "UNKNOWN_METHOD", method: "undo", message: expect.stringMatching(message) };
    await expect(world.clock.settle(call)).rejects.toMatchObject(expected);
  },
);

it("a job leaves a starved node between its runs", async () => {
  await using world = new Service();
  const [sick, well] = [await world.add(), await world.add()];
  await world.work(well);
  for (let block = 0; block < 25; block++, await world.clock.advance(800.01)) world.pause(sick.system, 800);
  expect(well.takeKinds()).toContain("job");
});

describe("a new node whose checks have passed", () => {
  it("is ready when the hosts that start with it know each other, and stays ready in later moves", async () => {
    await using world = new Service();
    await world.work(await world.add());
    let isWarm = false;
    const [node] = [await world.add(), await world.add({ check: () => isWarm })];
    await world.clock.advance(3_000);
    const handler = managementHandler(node.system, { requireToken: false });
    expect((await ask(handler, "/ready")).report.checks).toMatchObject({ "rollcall:owners": { ready: false } });
    isWarm = true;
    await world.clock.advance(2_000);
    expect((await ask(handler, "/ready")).status).toBe(200);
    await world.add({ check: () => false });
    expect((await ask(handler, "/ready")).status).toBe(200);
    expect((await ask(managementHandler(node.system, { requireToken: false }), "/ready")).status).toBe(200);
  });
});
