import { Registry } from "@prometheus-io/client";
import { type ClusterSystem, lease, noDowning } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { clusterMetrics, managementHandler, type NodesReport } from "@rollcall/management";
import { schedule } from "@rollcall/schedule";
import { SimulatedCluster, type SimulatedClusterOptions } from "@rollcall/testkit";
import { topic } from "@rollcall/topics";
import { describe, expect, it } from "vitest";
import { findAll } from "../../src/findings/find-all.js";
import { membersReport } from "../../src/nodes/members-report.js";
import { parseMetrics } from "../metrics/support/parse-metrics.js";
import { ask, TOKEN } from "../support/ask.js";
import { pictureFrom } from "../support/picture.js";

/** Three members, and what the engineer on call sees of them. */
class Shop extends SimulatedCluster {
  constructor(options: SimulatedClusterOptions = {}) {
    super({ discovery: true, leases: true, ...options });
  }

  async form() {
    const systems = [await this.start(), await this.start(), await this.start()] as const;
    await this.clock.settle(Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: 3 }))));
    return systems;
  }

  findings(system: ClusterSystem, about = /./) {
    return findAll(pictureFrom(this, system)).filter(({ what }) => about.test(what));
  }

  /** From the reports of `/nodes`, whose lists are cut. */
  async reported(system: ClusterSystem) {
    const handler = managementHandler(system, {
      requireToken: false,
      token: TOKEN,
      metrics: { registry: new Registry() },
    });
    const { nodes, leftOut } = (await this.clock.settle(ask(handler, "/nodes"))).report as NodesReport;
    const findings = findAll({ cluster: membersReport(system), reports: nodes, leftOut });
    return findings.filter(({ what }) => /job|Calls/.test(what));
  }
}

/** The values of a metric, by the value of one label. */
async function metric(system: ClusterSystem, name: string, label = "system") {
  const samples = parseMetrics(await clusterMetrics(system, { registry: new Registry() }).text()).get(name) ?? [];
  return Object.fromEntries(samples.map(({ labels, value }) => [labels[label], value]));
}

const fail = (message: string) => () => Promise.reject(new Error(message));

describe("a job", () => {
  it("that throws is one finding with its error, and a metric on all nodes, until it succeeds", async () => {
    await using world = new Shop();
    const nodes = await world.form();
    let work: () => unknown = fail("the disk\n\u001b[2Jis full");
    for (const node of nodes) {
      schedule(node, "fine", "* * * * * *", () => {});
      schedule(node, "backup", "* * * * * *", () => work());
    }
    await world.clock.advance(5_000);
    const more = expect.stringMatching(/^Error: the disk \[2Jis full\. \d runs in a row have not succeeded\. The next/);
    expect(world.findings(nodes[2])).toMatchObject([{ severity: "warning", what: "The job backup fails.", more }]);
    const failures = await metric(nodes[2], "rollcall_job_consecutive_failures", "schedule");
    expect([failures.fine, failures.backup > 2]).toEqual([0, true]);
    work = () => {};
    await world.clock.advance(2_000);
    expect(world.findings(nodes[2])).toEqual([]);
  });

  it("that hangs is a finding, and another one when a crash has cut its run short", async () => {
    await using world = new Shop();
    const [first, second, third] = await world.form();
    const [job] = [first, second, third].map((node) =>
      schedule(node, "backup", "0 0 29 2 *", () => new Promise(() => {}), { overdueMs: 5_000, timezone: "UTC" }),
    );
    await world.clock.settle(job?.runNow() ?? Promise.resolve(false));
    await world.clock.advance(6_000);
    const what = `A run of the job backup on ${first.cluster.self.address} does not end.`;
    expect(world.findings(third)).toMatchObject([{ what }]);
    expect(await metric(first, "rollcall_job_overdue", "schedule")).toEqual({ backup: 1 });
    world.kill(first);
    await world.clock.advance(60_000);
    expect(world.findings(third, /job/)).toMatchObject([{ what: expect.stringContaining("backup was cut short") }]);
    expect(await metric(second, "rollcall_job_runs_total", "outcome")).toEqual({ succeeded: 0, failed: 0, lost: 1 });
  });

  it("that has missed a time is a finding and a metric until its next run", async () => {
    await using world = new Shop();
    const [node] = await world.form();
    const job = schedule(node, "backup", "0 0 29 2 *", () => {}, { lastRun: new Date(0), timezone: "UTC" });
    await world.clock.advance(2_000);
    const what = "The job backup has missed its run of 1972-02-29T00:00:00.000Z.";
    expect(world.findings(node)).toMatchObject([{ what }]);
    expect(await metric(node, "rollcall_job_missed", "schedule")).toEqual({ backup: 1 });
    await world.clock.settle(job.runNow());
    expect(world.findings(node)).toEqual([]);
  });

  it("that waits for an unreachable member for longer than lateMs counts as missed", async () => {
    await using world = new Shop({ configure: (settings) => void Object.assign(settings, { downing: noDowning() }) });
    const [first, , third] = await world.form();
    schedule(first, "backup", "*/10 * * * * *", () => {}, { lateMs: 5_000 });
    await world.clock.advance(20_000);
    world.kill(third);
    await world.clock.advance(30_000);
    expect(await metric(first, "rollcall_job_missed", "schedule")).toEqual({ backup: 1 });
  });

  it("that fails is reported among many others, in few findings and series", async () => {
    await using world = new Shop();
    const [node] = await world.form();
    const jobs = Array.from({ length: 120 }, (_, index) =>
      schedule(node, `job-${index}`, "0 0 29 2 *", fail("x".repeat(100_000)), { timezone: "UTC" }),
    );
    await world.clock.settle(Promise.all(jobs.slice(110).map((job) => job.runNow())));
    const findings = await world.reported(node);
    const first = [110, 111, 112].map((index) => `The job job-${index} fails.`);
    expect(findings.map(({ what }) => what)).toEqual([...first, "More jobs fail or are overdue."]);
    expect(JSON.stringify(findings).length).toBeLessThan(2_500);
    const failures = await metric(node, "rollcall_job_consecutive_failures", "schedule");
    expect([Object.keys(failures).length, failures["job-119"]]).toEqual([100, 1]);
  });
});

describe("a lease", () => {
  it("that is lost is a warning, a notice when it is held again, and nothing after ten minutes", async () => {
    await using world = new Shop();
    const [first, second] = await world.form();
    const held = await world.clock.settle(lease(first, "請求"));
    world.leases.store.lose(held.key);
    await world.clock.until(() => held.lost.aborted, 60_000, "the loss");
    const what = `${first.cluster.self.address} lost the lease simulated/請求.`;
    expect(world.findings(second)).toMatchObject([{ severity: "warning", what }]);
    expect(await metric(first, "rollcall_leases_lost_total")).toEqual({ simulated: 1 });
    await world.clock.settle(lease(second, "請求"));
    expect(world.findings(second)).toMatchObject([{ severity: "notice" }]);
    await world.clock.advance(600_000);
    expect(world.findings(second)).toEqual([]);
  });

  it("that is released, waited for, or given up by a leave is no finding", async () => {
    await using world = new Shop();
    const [first, second] = await world.form();
    await world.clock.settle((await world.clock.settle(lease(first, "a"))).release());
    await world.clock.settle(lease(first, "b"));
    const waiting = lease(second, "b");
    await world.clock.advance(30_000);
    expect(await metric(second, "rollcall_leases", "state")).toEqual({ held: 0, waiting: 1 });
    expect(world.findings(second)).toEqual([]);
    await world.clock.settle(Promise.all([first.shutdown(), waiting]));
    expect(first.cluster.explain().leases?.[0]?.program?.lost).toBe(0);
  });

  it("that the registry does not give is one finding, until it does", async () => {
    await using world = new Shop();
    const [first, second] = await world.form();
    world.leases.fail();
    const waiting = Promise.all([lease(first, "a"), lease(second, "b")]);
    await world.clock.advance(15_000);
    const what = expect.stringMatching(/^The registry simulated gives no leases to /);
    expect(world.findings(first)).toMatchObject([{ what, more: expect.stringContaining("unavailable") }]);
    expect(await metric(first, "rollcall_lease_registry_failing", "registry")).toEqual({ simulated: 1 });
    world.leases.recover();
    await world.clock.settle(waiting);
    expect(world.findings(first)).toEqual([]);
  });
});

describe("dropped messages of topics", () => {
  it.each(["drop-oldest", "drop-newest", "end"] as const)(
    "are counted with the overflow %s, and are a finding for five minutes",
    async (overflow) => {
      await using world = new Shop();
      const [first, second] = await world.form();
      await world.clock.settle(topic(second, "bids").subscribe({ capacity: 3, overflow }).ready);
      await world.clock.settle(Promise.all(Array.from({ length: 10 }, (_, bid) => topic(first, "bids").publish(bid))));
      await world.clock.advance(1_000);
      const what = `Messages of the topic bids were dropped on ${second.cluster.self.address}: a subscriber is too slow.`;
      expect(world.findings(first)).toMatchObject([{ what, more: expect.stringMatching(/^At least 7 messages/) }]);
      const dropped = await metric(second, "rollcall_topic_dropped_messages_total", "reason");
      expect(dropped).toEqual({ overflow: 7, missed: 0, invalid: 0 });
      await world.clock.advance(300_000);
      expect(world.findings(first)).toEqual([]);
    },
  );

  it("of many topics are one short finding for each reason", async () => {
    await using world = new Shop();
    const [node] = await world.form();
    const schema = {
      "~standard": { version: 1, vendor: "test", validate: () => ({ issues: [{ message: "no" }] }) },
    } as const;
    for (let index = 0; index < 200; index++) {
      const name = `${index} ${"部屋".repeat(60)}`;
      const subscription = topic(node, name, { schema }).subscribe();
      await world.clock.settle(subscription.ready);
      const event = subscription[Symbol.asyncIterator]().next();
      await world.clock.settle(Promise.all([topic(node, name).publish(1), event]));
    }
    const findings = world.findings(node);
    expect(findings).toMatchObject([{ what: expect.stringMatching(/^.{200,350}do not match the schema/) }]);
    expect(await metric(node, "rollcall_topic_dropped_messages_total", "reason")).toMatchObject({ invalid: 200 });
  });
});

class Auction extends DistributedActor.with("bid") {
  bid(fields: object): void {
    throw Object.assign(new Error("refused"), fields);
  }
}

it("errors of the domain are counted apart and are no finding, while failures of the same method are one", async () => {
  await using world = new Shop();
  const [node] = await world.form();
  await world.reported(node);
  const auction = node.spawn(Auction);
  const bids = (fields: object) =>
    world.clock.settle(Promise.allSettled(Array.from({ length: 20 }, () => auction.bid(fields))));
  await bids({ expected: true });
  await bids({ status: 404 });
  await world.clock.advance(5_000);
  expect(await world.reported(node)).toEqual([]);
  await bids({ status: 500 });
  await world.clock.advance(5_000);
  expect(await world.reported(node)).toMatchObject([{ what: "Calls to Auction.bid fail with REMOTE_ERROR." }]);
  expect(await metric(node, "rollcall_call_expected_errors_total", "method")).toEqual({ bid: 40 });
  expect(await metric(node, "rollcall_call_errors_total", "method")).toEqual({ bid: 20 });
});
