import { once } from "node:events";
import { createServer as createHttpServer } from "node:http";
import { type AddressInfo, createServer } from "node:net";
import { ClusterSystem } from "@rollcall/cluster";
import { defineDiscovery, inMemoryDiscovery, type ServiceDiscovery } from "@rollcall/core";
import { describe, expect, it, onTestFinished } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { allUp, IN_TIME, startCluster, startNode, startNodeThatKnows } from "./support/node.ts";

const startWith = (discovery: ServiceDiscovery) =>
  startNode((settings) => {
    settings.discovery = discovery;
    settings.announce = false;
  });

const explained = ({ cluster }: ClusterSystem, address: string) =>
  cluster.explain().join.endpoints.find(({ endpoint }) => endpoint === address);

/** A server that accepts connections and sends nothing. */
async function startSilentServer(): Promise<string> {
  const server = createServer((socket) => {
    socket.on("error", () => {}).resume();
  }).listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.close();
  });
  await once(server, "listening");
  return `127.0.0.1:${(server.address() as AddressInfo).port}`;
}

it("a node joins its peers from a listing with dead hosts and itself, and explains each endpoint", async () => {
  const [member] = (await startCluster(2)) as [ClusterSystem];
  const foreign = await ClusterSystem.start("payments", ({ node }) => {
    node.port = 0;
  });
  onTestFinished(() => foreign.shutdown());
  const dead = `127.0.0.1:${await freePort()}`;
  const silent = await startSilentServer();
  const port = await freePort();
  const [self, selfByName] = [`127.0.0.1:${port}`, `localhost:${port}`];
  const node = await startNode((settings) => {
    settings.node.port = port;
    settings.association.handshakeTimeoutMs = 200;
    settings.discovery = inMemoryDiscovery([
      dead,
      silent,
      foreign.cluster.self.address,
      self,
      selfByName,
      member.cluster.self.address,
    ]);
    settings.announce = false;
  });

  await node.cluster.waitFor({ atLeast: 3, ...IN_TIME });

  const eventuallyAt = (address: string) => expect.poll(() => explained(node, address));
  await eventuallyAt(dead).toMatchObject({ lastCode: "CONNECT_FAILED", lastAnswered: false });
  await eventuallyAt(dead).toMatchObject({ lastReason: expect.stringContaining("ECONNREFUSED") });
  await eventuallyAt(silent).toMatchObject({ lastCode: "HANDSHAKE_TIMED_OUT", lastAnswered: false });
  await eventuallyAt(foreign.cluster.self.address).toMatchObject({ lastCode: "WRONG_SYSTEM", lastAnswered: true });
  await eventuallyAt(self).toMatchObject({ state: "self" });
  await eventuallyAt(selfByName).toMatchObject({ state: "self" });
  await eventuallyAt(member.cluster.self.address).toMatchObject({ state: "joined", nodeId: member.cluster.self.id });
  expect(node.cluster.membership.size).toBe(3);
  expect(foreign.cluster.membership.size).toBe(1);
  expect(foreign.cluster.explain().rejections).toHaveProperty("WRONG_SYSTEM");
});

it("a node that cannot join lists the endpoints it tried and why each failed", async () => {
  const dead = `127.0.0.1:${await freePort()}`;
  const node = await startNodeThatKnows([dead]);

  const joined = node.cluster.joined({ timeoutMs: 300 });

  await expect(joined).rejects.toMatchObject({ code: "WAIT_TIMED_OUT" });
  await expect(joined).rejects.toThrow(`${node.cluster.self.address} joining`);
  const { situation, join } = node.cluster.explain();
  expect(situation.code).toBe("NOBODY_FOUND");
  expect(join.situation.code).toBe("UNREACHABLE");
  expect(join.situation.message).toContain(dead);
  expect(join.endpoints).toMatchObject([{ endpoint: dead, lastCode: "CONNECT_FAILED" }]);
});

it("a node joins a listed host as soon as a node listens there", async () => {
  const port = await freePort();
  const node = await startNodeThatKnows([`127.0.0.1:${port}`]);
  await expect.poll(() => explained(node, `127.0.0.1:${port}`)?.attempts).toBeGreaterThan(1);

  const late = await startNode((settings) => {
    settings.node.port = port;
  });

  await allUp([node, late]);
});

describe("a node joins even if its discovery", () => {
  it("throws at first", async () => {
    const member = await startNode();
    let asked = 0;
    const node = await startWith(
      defineDiscovery({
        name: "moody",
        async lookup() {
          if (++asked <= 2) throw new Error("not yet");
          return [member.cluster.self.address];
        },
        pollMs: 60_000,
      }),
    );
    await expect
      .poll(() => node.cluster.explain().join)
      .toMatchObject({
        situation: { code: "DISCOVERY_FAILING", message: expect.stringContaining("not yet") },
        discovery: { name: "moody", state: "retrying", lastError: { code: "UNAVAILABLE" } },
      });

    await allUp([member, node]);
    expect(node.cluster.explain().join).toMatchObject({ situation: { code: "JOINED" }, discovery: { state: "live" } });
  });

  it("also lists invalid endpoints", async () => {
    const member = await startNode();
    const garbage = [null, 7, "not an endpoint", { host: "two words", port: 1 }, { host: "127.0.0.1", port: 0 }];
    const node = await startWith(
      defineDiscovery({
        name: "careless",
        lookup: async () => [...garbage, member.cluster.self.address] as string[],
      }),
    );

    await allUp([member, node]);
    expect(node.cluster.explain().join).toMatchObject({
      discovery: { listed: 1, problems: garbage.length, lastProblem: { code: "MALFORMED_RECORD" } },
    });
  });

  it("is a custom one that lists invalid endpoints and then ends", async () => {
    const member = await startNode();
    let sessions = 0;
    const node = await startWith({
      name: "home-made",
      lookup: async () => [],
      async *subscribe() {
        sessions++;
        yield [
          { host: "", port: -1 },
          { host: member.cluster.self.host, port: member.cluster.self.port },
        ];
      },
    });

    await allUp([member, node]);
    await expect.poll(() => sessions).toBeGreaterThan(1);
    expect(node.cluster.membership.size).toBe(2);
  });

  it("fails permanently afterwards, and no member is removed", async () => {
    const [member] = (await startCluster(2)) as [ClusterSystem];
    const discovery = inMemoryDiscovery([member.cluster.self.address]);
    const node = await startWith(discovery);
    await node.cluster.waitFor({ atLeast: 3, ...IN_TIME });

    discovery.set([]);
    discovery.fail();
    discovery.fail();

    await expect.poll(() => node.cluster.explain().join.endpoints).toEqual([]);
    const newNode = await startNodeThatKnows([node.cluster.self.address]);
    for (const { cluster } of [newNode, node]) await cluster.waitFor({ atLeast: 4, ...IN_TIME });
    expect(node.cluster.membership.size).toBe(4);
  });
});

it("an HTTP server that is listed by mistake is dialled, explained and harmless", async () => {
  const server = createHttpServer((_, response) => response.end()).listen(0, "127.0.0.1");
  onTestFinished(() => {
    server.close();
  });
  await once(server, "listening");
  const { port } = server.address() as { port: number };
  const [first] = await startCluster(2);
  const node = await startNodeThatKnows([`127.0.0.1:${port}`, first?.cluster.self.address ?? ""]);

  await node.cluster.joined({ timeoutMs: 60_000 });
  await expect
    .poll(() => node.cluster.explain().join.endpoints.find(({ endpoint }) => endpoint.endsWith(`:${port}`)))
    .toMatchObject({ lastCode: "HANDSHAKE_FAILED", lastAnswered: false });
});
