import { Registry } from "@prometheus-io/client";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, startTask } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { clusterMetrics } from "@rollcall/management";
import { schedule } from "@rollcall/schedule";
import { SimulatedCluster, SimulatedStore } from "@rollcall/testkit";
import { expect, it } from "vitest";
import { alarmText } from "../../src/findings/entity-text.js";
import { findAll } from "../../src/findings/find-all.js";
import { findStores } from "../../src/findings/storage.js";
import { findTasks } from "../../src/findings/tasks.js";
import { parseMetrics } from "../metrics/support/parse-metrics.js";
import { pictureFrom } from "../support/picture.js";

class Memo extends DistributedActor.with("write", "remind") {
  readonly #fault: { isOn: boolean };

  constructor(fault: { isOn: boolean }) {
    super();
    this.#fault = fault;
  }

  write(text: string): void {
    this.context.storage.set("text", text);
  }

  remind(): void {
    this.context.storage.setAlarm("read", this.context.now());
  }

  onAlarm(): void {
    if (this.#fault.isOn) throw new Error("no paper");
  }
}

/** Two members. The first one has two singletons, each with its own object for the same store. */
async function office() {
  const world = new SimulatedCluster({ discovery: true });
  const { store } = world;
  const fault = { isOn: false };
  const [node, other] = [await world.start(), await world.start()];
  const host = (name: string) =>
    node.singleton.host(name, { actor: Memo, store: store.connect(), maxStorageBytes: 100 }, fault);
  const [memo, second] = [host("memo"), host("second")];
  await world.clock.settle(Promise.all([memo.write("a"), second.write("b")]));
  const findings = () => findAll(pictureFrom(world, other)).filter(({ what }) => /store|Alarms/.test(what));
  return {
    world,
    store,
    fault,
    node,
    other,
    memo,
    findings,
    [Symbol.asyncDispose]: () => world[Symbol.asyncDispose](),
  };
}

/** The values of a metric, by the value of one label. */
async function metric(system: ClusterSystem, name: string, label = "store") {
  const samples = parseMetrics(await clusterMetrics(system, { registry: new Registry() }).text()).get(name) ?? [];
  return Object.fromEntries(samples.map(({ labels, value }) => [labels[label], value]));
}

it("the metrics and the page sum up the commits and refusals of objects for the same store", async () => {
  await using shop = await office();
  const { memo, node, other, world } = shop;
  await expect(world.clock.settle(memo.write("a".repeat(200)))).rejects.toThrow();
  expect(await metric(node, "rollcall_store_commit_duration_seconds_count")).toEqual({ simulated: 2 });
  expect(await metric(node, "rollcall_store_commit_duration_seconds_sum")).toEqual({
    simulated: expect.closeTo(0.006),
  });
  const refusals = await metric(node, "rollcall_store_refusals_total", "reason");
  expect(refusals).toEqual({ fenced: 0, too_large: 1, congested: 0, unreadable: 0 });
  expect(findStores(pictureFrom(world, other))).toMatchObject([{ name: "simulated", writes: 2, failsOn: [] }]);
  expect(shop.findings()).toEqual([]);
});

it("a store that fails is a finding and a metric, for actors and for a job, until it works again", async () => {
  await using shop = await office();
  const { findings, memo, node, store, world } = shop;
  const { address } = node.cluster.self;
  schedule(node, "backup", "* * * * * *", () => {}, { store: store.connect() });
  store.fail();
  await expect(world.clock.settle(memo.write("c"))).rejects.toThrow();
  await world.clock.advance(2_000);
  const more = expect.stringMatching(/the database is unavailable.* The job backup on \S+ cannot use its store/);
  expect(findings()).toMatchObject([{ severity: "warning", what: `The store simulated fails for ${address}.`, more }]);
  expect(await metric(node, "rollcall_store_failing")).toEqual({ simulated: 1 });
  expect((await metric(node, "rollcall_store_failures_total")).simulated).toBeGreaterThan(0);
  expect(await metric(node, "rollcall_job_store_failing", "schedule")).toEqual({ backup: 1 });
  store.recover();
  await world.clock.advance(20_000);
  await world.clock.settle(memo.write("d"));
  expect(findings()).toEqual([]);
});

it("an alarm whose handler throws is a finding and a metric until it has fired", async () => {
  await using shop = await office();
  const { fault, findings, memo, node, world } = shop;
  fault.isOn = true;
  await world.clock.settle(memo.remind());
  await world.clock.advance(20_000);
  const more = expect.stringMatching(/^1 actor waits, for up to 20 s\. \d+ attempts have failed/);
  expect(findings()).toMatchObject([{ what: `Alarms of memo are overdue on ${node.cluster.self.address}.`, more }]);
  expect(await metric(node, "rollcall_alarms_overdue", "actor_type")).toEqual({ memo: 1, second: 0 });
  expect((await metric(node, "rollcall_alarm_delay_seconds", "actor_type")).memo).toBeCloseTo(20, 0);
  fault.isOn = false;
  await world.clock.advance(60_000);
  expect(findings()).toEqual([]);
});

it("running tasks are counted with their age, and are no finding", async () => {
  class Chat extends DistributedActor.with("ask") {
    ask(): void {
      startTask(this.context.storage, "answer");
    }

    onTask(): Promise<void> {
      return new Promise(() => {});
    }
  }
  await using world = new SimulatedCluster({ backend: true });
  const [node, other] = [await world.start(), await world.start()];
  const chats = entities(node).host("chat", { actor: Chat, store: true });
  for (const key of ["ada", "bob"]) {
    await world.clock.settle(chats.get(key).ask());
    await world.clock.advance(10_050);
  }
  const picture = pictureFrom(world, other);
  expect(findTasks(picture)).toMatchObject([{ type: "chat", running: 2, oldestKey: "ada", failed: 0 }]);
  expect(findAll(picture).filter(({ what }) => /alarm/i.test(what))).toEqual([]);
  expect(await metric(node, "rollcall_tasks_running", "actor_type")).toEqual({ chat: 2 });
  expect((await metric(node, "rollcall_task_oldest_seconds", "actor_type")).chat).toBeCloseTo(20, 0);
  const { alarms } = await world.clock.settle(chats.inspect("ada"));
  expect(alarms.map((alarm) => alarmText(alarm))).toEqual(["running for 20 s"]);
});

it("reports a node that has given its stored actors away, because only it has lost the store", async () => {
  await using world = new SimulatedCluster({ discovery: true });
  const nodes = [await world.start(), await world.start()] as const;
  const [memo] = nodes.map((node) =>
    node.singleton.host("memo", { actor: Memo, store: world.storeOf(node) }, { isOn: false }),
  );
  await world.clock.settle(Promise.resolve(memo?.write("a")));
  world.store.cutOff(["10.0.0.1"]);
  await world.clock.advance(20_000);
  expect(findAll(pictureFrom(world, nodes[1]))[0]?.more).toContain(
    "Other nodes have the stored actors of 10.0.0.1:7337, which cannot use the store.",
  );
  world.store.recover();
});

it("reports another cluster that uses the same keys", async () => {
  await using world = new SimulatedCluster({ discovery: true });
  const nodes = [await world.start(), await world.start()] as const;
  for (const node of nodes) node.singleton.host("memo", { actor: Memo, store: world.storeOf(node) }, { isOn: false });
  await world.clock.advance(5_000);
  world.network.partition(["10.0.0.1"], ["10.0.0.2"]);
  await world.clock.advance(120_000);
  expect(findAll(pictureFrom(world, nodes[1])).map(({ what }) => what)).toContainEqual(
    expect.stringContaining("Another cluster uses the same stored keys as 10.0.0.2:7337"),
  );
});

it("reports a node whose store is another database than that of the other hosts", async () => {
  await using world = new SimulatedCluster({ discovery: true });
  const nodes = [await world.start(), await world.start()] as const;
  const other = new SimulatedStore({ clock: world.clock }).connect();
  for (const [at, node] of nodes.entries()) {
    node.singleton.host("memo", { actor: Memo, store: at === 0 ? world.storeOf(node) : other }, { isOn: false });
    await world.clock.advance(5_000);
  }
  expect(findAll(pictureFrom(world, nodes[1])).map(({ what }) => what)).toContainEqual(
    "The store of 10.0.0.2:7337 is not the database of the cluster, and is refused.",
  );
});
