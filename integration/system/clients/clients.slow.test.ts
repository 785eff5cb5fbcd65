import { type ClusterSettings, keepMajority, keepOldest, leaseMajority, timeoutDowning } from "@rollcall/cluster";
import { defineExtension } from "@rollcall/cluster/extension";
import { entities } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { presence, topic } from "@rollcall/topics";
import { describe, expect, it } from "vitest";
import { Counter, countersOf, hostOf, POOL, World } from "./world.ts";

const withStrategy = (downing: () => ClusterSettings["downing"], discovery = true) => ({
  discovery,
  leases: true,
  configure(settings: ClusterSettings) {
    settings.downing = downing();
    settings.leadership.minimumMembers = 1;
    settings.formation.lease = true;
  },
});

const SETUPS = Object.entries({
  "a backend": { backend: true },
  timeoutDowning: withStrategy(timeoutDowning),
  keepMajority: withStrategy(keepMajority),
  keepOldest: withStrategy(keepOldest),
  leaseMajority: withStrategy(leaseMajority),
});

describe.each(SETUPS)("with %s", (_, setup) => {
  it("the only server is not disturbed by clients that pause, are cut off or die, and the clients recover", async () => {
    await using world = new World(setup);
    const [server] = await world.servers(1);
    const [paused, cut, killed] = [await world.client(), await world.client(), await world.client()];
    for (const client of [paused, cut, killed]) expect(await world.failures(client)).toEqual([]);
    expect(server.cluster.explain()).toMatchObject({ clients: 3, members: [{ status: "up" }] });
    world.pause(paused, 60_000);
    world.network.partition([hostOf(cut)], [hostOf(server)]);
    world.kill(killed);
    expect(await world.failuresDuring(server, 1_000, () => world.clock.advance(59_000))).toEqual([]);
    expect(server.cluster.explain().held.associations).toBe(0);
    expect(cut.cluster.situation.code).toBe("NO_SERVER");
    world.network.heal();
    await world.clock.advance(5_000);
    for (const client of [paused, cut]) expect(await world.failures(client)).toEqual([]);
    expect(world.warnings).toEqual([]);
    expect(world.network.dials.get(hostOf(server)) ?? 0).toBe(0);
  });

  it("a client forms no cluster, and outlives all servers", async () => {
    await using world = new World(setup);
    const client = await world.startClient();
    await world.clock.advance(20_000);
    expect((await world.failures(client))[0]).toContain("no server responds");
    const first = await world.servers(2);
    expect(await world.failures(client)).toEqual([]);
    for (const server of first) world.kill(server);
    await world.servers(1);
    await world.clock.advance(30_000);
    expect(await world.failures(client)).toEqual([]);
    expect(client.cluster.membership.size).toBe(2);
  });
});

describe("a client", () => {
  it("calls and ends within a fraction of a second, and leaves nothing behind", async () => {
    await using world = new World();
    const [server] = await world.servers(3);
    const begunAt = world.clock.now();
    const client = await world.startClient();
    expect(await world.failures(client)).toEqual([]);
    await world.clock.settle(client.shutdown());
    expect(world.clock.now() - begunAt).toBeLessThan(300);
    // A simulated connection closes one round trip later.
    await world.clock.advance(5);
    expect(world.timersOf(client)).toBe(0);
    expect(server.cluster.explain().clients).toBeUndefined();
  });

  it("is told that it hosts nothing", async () => {
    await using world = new World();
    const client = await world.startClient();
    for (const host of [
      () => entities(client).host("counter", Counter, []),
      () => client.singleton.host("counter", Counter, "", []),
      () => client.receptionist.register(POOL, client.spawn(Counter, "", [])),
      () => schedule(client, "job", "* * * * *", () => {}),
      () => presence(client, "room").track("ada", {}),
      () => defineExtension({ name: "own", version: 1, start() {} })(client),
      () => client.cluster.down("10.0.0.9:7337"),
    ]) {
      expect(host).toThrow("A node with settings.client cannot");
    }
  });

  it("loses no call in a rolling restart", async () => {
    await using world = new World();
    const servers = await world.servers(2);
    const failures = await world.failuresDuring(await world.client(), 7, async () => {
      for (const server of servers) {
        await world.servers(1);
        await world.clock.settle(server.shutdown());
      }
    });
    expect([...failures, ...world.warnings]).toEqual([]);
    expect(new Set(world.handled).size).toBe(world.handled.length);
  });

  it("repeats the calls that were on their way when the only server left", async () => {
    await using world = new World({ backend: true, latencyMs: [40, 50] });
    const [server] = await world.servers(1);
    const failures = await world.failuresDuring(await world.client(), 20, async () => {
      await world.clock.advance(500);
      await world.clock.settle(server.shutdown());
      await world.servers(1);
    });
    expect(failures).toEqual([]);
  });

  it("has no call handled twice if the server has forgotten it meanwhile", async () => {
    await using world = new World();
    await world.servers(1);
    const client = await world.client();
    await world.failuresDuring(client, 1, async () => {
      await world.clock.advance(3);
      world.pause(client, 60_000);
      await world.clock.advance(60_050);
    });
    expect(await world.failures(client)).toEqual([]);
    expect(new Set(world.handled).size).toBe(world.handled.length);
  });

  it("follows the side that survives a partition", async () => {
    await using world = new World();
    const [lone] = await world.servers(1);
    const client = await world.client();
    world.network.partition([hostOf(lone)], (await world.servers(2)).map(hostOf));
    await world.clock.advance(60_000);
    expect(await world.failures(client)).toEqual([]);
    expect(client.cluster.membership.get(lone.cluster.self.id)).toBeUndefined();
  });

  it("finds a restarted server without a discovery", async () => {
    await using world = new World(withStrategy(timeoutDowning, false));
    const [server] = await world.servers(1);
    const client = await world.startClient();
    await world.clock.settle(client.cluster.join(server.cluster.self));
    expect(await world.failures(client)).toEqual([]);
    await world.clock.settle(server.shutdown());
    world.serve(await world.restart(server));
    expect(await world.failures(client)).toEqual([]);
  });

  it.each(["nothing", "responses", "a stream", "messages"])(
    "delays no leave if it is paused with %s to read",
    async (unread) => {
      await using world = new World();
      const [server] = await world.servers(1);
      const client = await world.client();
      await world.servers(1);
      const counter = client.singleton.proxy("counter", Counter);
      await world.clock.settle(topic(client, "news").subscribe().ready);
      if (unread === "a stream") await world.clock.settle(counter.numbers()[Symbol.asyncIterator]().next());
      if (unread === "responses") for (let call = 0; call < 40; call++) counter.large().catch(() => {});
      await world.clock.advance(0.1);
      world.pause(client, 20_000);
      await world.clock.advance(100);
      for (let count = 0; unread === "messages" && count < 20; count++) {
        expect(await world.timed(topic(server, "news").publish(new Uint8Array(1_000_000)))).toBeLessThan(10);
      }
      expect(await world.timed(server.shutdown())).toBeLessThan(1_000);
      expect(world.warnings).toEqual([]);
    },
  );

  it("ends its streams when it dies", async () => {
    await using world = new World();
    await world.servers(1);
    const client = await world.client();
    await world.clock.settle(countersOf(client).get("a").numbers()[Symbol.asyncIterator]().next());
    world.kill(client);
    await world.clock.advance(100);
    expect(world.handled).toEqual(["end of stream"]);
  });
});

it("one server serves 50 clients, which take neither the handshakes nor the connections of members", async () => {
  const limits = { maxHandshakes: 8, maxAssociations: 100 };
  await using world = new World({ backend: true, configure: ({ association }) => Object.assign(association, limits) });
  const [server] = await world.servers(1);
  for (let count = 0; count < 50; count++) expect(await world.failures(await world.client())).toEqual([]);
  await expect(world.client()).rejects.toThrow("maxAssociations");
  await world.servers(1);
  expect(server.cluster.membership.size).toBe(2);
});

it("a client meets a new server without a warning after many scripts have run", async () => {
  await using world = new World();
  await world.servers(1);
  const web = await world.client();
  for (let count = 0; count < 70; count++) await world.clock.settle((await world.client()).shutdown());
  await world.servers(1);
  expect([await world.failures(web), world.warnings]).toEqual([[], []]);
});
