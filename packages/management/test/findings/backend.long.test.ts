import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { managementHandler } from "@rollcall/management";
import { SimulatedCluster } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { findAll } from "../../src/findings/find-all.js";
import { clusterReportOf } from "../../src/findings/seen-by.js";
import { ClusterNodes } from "../../src/nodes/cluster-nodes.js";
import { ask, TOKEN, WITH_TOKEN } from "../support/ask.js";
import { pictureFrom } from "../support/picture.js";

class Memo extends DistributedActor.with("write") {
  write(): void {
    this.context.storage.set("text", "a");
  }
}

async function form(world: SimulatedCluster, size: number) {
  const systems = await Promise.all(Array.from({ length: size }, () => world.start()));
  await world.clock.settle(Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: size }))));
  await world.clock.advance(6_000);
  return systems as [ClusterSystem, ClusterSystem];
}

describe("with a backend", () => {
  it("a member that is suspected for seconds is silent, leads the findings, and is downed without force", async () => {
    await using world = new SimulatedCluster({ backend: true, seed: 1 });
    const [first, second] = await form(world, 3);
    const handler = managementHandler(first, { token: TOKEN });
    const body = { node: second.cluster.self.address };
    const down = () => world.clock.settle(ask(handler, "/down", { method: "POST", headers: WITH_TOKEN, body }));
    world.powerOff(second);
    const after5s = world.clock.now() + 5_000;
    await world.clock.until(() => first.cluster.explain().failureDetector.doubts.length > 0);
    expect(findAll(pictureFrom(world, first))).toMatchObject([{ severity: "notice" }]);
    expect((await down()).status).toBe(409);
    await world.clock.advance(after5s - world.clock.now());
    const picture = pictureFrom(world, first);
    expect(findAll(picture)).toMatchObject([{ severity: "critical", what: "No member reaches 10.0.0.2:7337." }]);
    expect(picture.cluster.members[1]).toMatchObject({ reachability: "reachable", isSilent: true });
    expect((await down()).status).toBe(200);
  });

  it("a new node says that it cannot connect to the listed members", async () => {
    await using world = new SimulatedCluster({ backend: true, seed: 1 });
    await form(world, 2);
    world.network.partition(["10.0.0.1", "10.0.0.2"], ["10.0.0.3"]);
    const blocked = await world.start({
      configure: ({ leadership }) => Object.assign(leadership, { minimumMembers: 1 }),
    });
    await world.clock.advance(60_000);
    expect(findAll(pictureFrom(world, blocked))[0]).toMatchObject({
      what: "10.0.0.3:7337 has found no other members: none of the listed ones responds.",
      todo: expect.stringContaining("firewall"),
      more: expect.stringMatching(/CONNECT_TIMED_OUT.*runs, but this node cannot join it/),
    });
  });

  it("the findings begin with the record that a suspended node cannot use", async () => {
    await using world = new SimulatedCluster({ backend: true, seed: 1 });
    const [first, second] = await form(world, 2);
    world.leases.fail();
    world.kill(second);
    await world.clock.advance(10_000);
    expect(findAll(pictureFrom(world, first))[0]).toMatchObject({
      what: expect.stringMatching(/suspended on 10.0.0.1:7337, because members are missing and it cannot use /),
      more: expect.stringContaining("the registry is unavailable"),
    });
  });

  it.each([
    ["during", "CALLS_RECOVERED"],
    ["before", "CALLS_FAILING"],
  ])("a last call that has failed %s an outage of the backend is reported as %s afterwards", async (when, code) => {
    await using world = new SimulatedCluster({ backend: true, seed: 1 });
    const [only] = await form(world, 1);
    const nodes = ClusterNodes.of(only);
    const memo = entities(only).host("memo", { actor: Memo, store: true }).get("a");
    await world.clock.settle(memo.write());
    const failCall = async () => {
      world.store.fail();
      await expect(world.clock.settle(memo.write())).rejects.toThrow();
      world.store.recover();
      await world.clock.advance(5_000);
    };
    if (when === "before") await failCall();
    world.leases.fail();
    await (when === "during" ? failCall() : world.clock.advance(5_000));
    expect(only.cluster.explain().backend).not.toHaveProperty("roundTripMs");
    world.leases.recover();
    await world.clock.advance(5_000);
    const findings = findAll(clusterReportOf(await world.clock.settle(nodes.all())));
    expect(findings.map((finding) => finding.code)).toContain(code);
  });

  it("the only node says that it is suspended for the registry, and blames no partition", async () => {
    await using world = new SimulatedCluster({ backend: true, seed: 1 });
    const [only] = await form(world, 1);
    world.leases.fail();
    await world.clock.advance(10_000);
    const findings = findAll(pictureFrom(world, only));
    expect(findings[0]?.what).toMatch(/suspended on 10.0.0.1:7337, because it cannot use the registry simulated\.$/);
    expect(findings[0]?.todo).toContain("rule out that a new cluster has replaced");
    expect(JSON.stringify(findings)).not.toContain("partition");
  });

  it("a registry that gives no leases comes before slow loads, for which no key is blamed", async () => {
    await using world = new SimulatedCluster({ backend: true, seed: 1 });
    const [first] = await form(world, 2);
    world.leases.fail();
    const memos = entities(first).host("memo", { actor: Memo, store: world.store.connect() });
    await world.clock.settle(memos.get("a").write());
    world.store.stall();
    const write = (key: string) => withOptions(memos.get(key), { timeoutMs: 500 }).write();
    await world.clock.settle(Promise.allSettled([..."bbbccc"].map(write)));
    const findings = findAll(pictureFrom(world, first));
    world.store.recover();
    expect(findings.map(({ what }) => what)).toEqual([
      "The registry simulated gives no leases to 10.0.0.1:7337 and 10.0.0.2:7337.",
      "Calls to entities of the type memo time out, because loading takes too long.",
    ]);
    expect(JSON.stringify(findings)).not.toContain("--restart");
  });

  it("no member is blamed for a singleton that cannot load its state", async () => {
    await using world = new SimulatedCluster({ backend: true, seed: 1 });
    const [first] = await form(world, 2);
    world.store.fail();
    await world.clock.settle(
      Promise.allSettled([first.singleton.host("memo", { actor: Memo, store: world.store.connect() }).write()]),
    );
    const finding = findAll(pictureFrom(world, first)).find(({ what }) => what.startsWith("The singleton"));
    expect(finding?.todo).toMatch(/^Correct that cause/);
  });
});
