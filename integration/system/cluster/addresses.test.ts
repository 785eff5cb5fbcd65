import { createServer } from "node:net";
import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { describe, expect, it, onTestFinished } from "vitest";
import { FaultyProxy } from "../../harness/faulty-proxy.ts";
import { freePort } from "../../harness/ports.ts";
import { allUp, startNode, startNodeThatKnows } from "./support/node.ts";

/** Whether this machine has IPv6 on its loopback interface. Many containers do not. */
const hasIPv6 = await new Promise<boolean>((resolve) => {
  const server = createServer()
    .once("error", () => resolve(false))
    .listen(0, "::1", () => server.close(() => resolve(true)));
});

/** Starts a node that joins another one through the given host name or address. */
async function joinVia(node: ClusterSystem, host: string): Promise<ClusterSystem> {
  const newNode = await startNodeThatKnows([`${host}:${node.cluster.self.port}`]);
  await allUp([node, newNode]);
  return newNode;
}

const endpoints = ({ cluster }: ClusterSystem) =>
  cluster.explain().join.endpoints.map(({ endpoint, state, attempts }) => ({ endpoint, state, attempts }));

describe("nodes join each other", () => {
  it.runIf(hasIPv6)("over IPv6", async () => {
    const on6 = ({ node }: ClusterSettings) => {
      node.host = "::1";
    };
    const first = await startNode(on6);
    expect(first.cluster.self.address).toBe(`[::1]:${first.cluster.self.port}`);
    const second = await startNodeThatKnows([first.cluster.self.address], on6);

    await allUp([first, second]);
  });

  it.runIf(hasIPv6)("between IPv4 and IPv6, if one listens on both", async () => {
    const dual = await startNode((settings) => {
      settings.node.host = "::1";
      settings.node.bindHost = "::";
      settings.insecure = true;
    });

    await joinVia(dual, "127.0.0.1");
  });

  it("if one listens on all addresses and advertises one of them", async () => {
    const wide = await startNode((settings) => {
      settings.node.bindHost = "0.0.0.0";
      settings.insecure = true;
    });

    await joinVia(wide, "127.0.0.1");
  });

  it("on ports chosen by the operating system", async () => {
    const first = await startNode();
    const second = await joinVia(first, "127.0.0.1");

    const ports = [first, second].map(({ cluster }) => cluster.self.port);
    expect(new Set(ports).size).toBe(2);
    expect(ports).not.toContain(0);
  });

  it("on a configured port", async () => {
    const port = await freePort();
    const first = await startNode(({ node }) => {
      node.port = port;
    });

    expect(first.cluster.self.port).toBe(port);
    await joinVia(first, "127.0.0.1");
  });

  it("by a host name, if the node advertises an address", async () => {
    const node = await startNode();
    const newNode = await joinVia(node, "localhost");

    // The name is known to belong to that member, so it is not dialled again.
    const endpoint = `localhost:${node.cluster.self.port}`;
    expect(endpoints(newNode)).toEqual([{ endpoint, state: "joined", attempts: 1 }]);
    expect(newNode.cluster.membership.at(node.cluster.self)?.status).toBe("up");
  });

  it("by an address, if the node advertises a host name", async () => {
    const node = await startNode((settings) => {
      settings.node.host = "localhost";
      settings.node.bindHost = "127.0.0.1";
    });
    const newNode = await joinVia(node, "127.0.0.1");

    const endpoint = `127.0.0.1:${node.cluster.self.port}`;
    expect(endpoints(newNode)).toEqual([{ endpoint, state: "joined", attempts: 1 }]);
    expect(newNode.cluster.membership.at({ host: "localhost", port: node.cluster.self.port })?.status).toBe("up");
  });

  it("if one is listed under a host name and an address, and counts as one member", async () => {
    const node = await startNode();
    const { port } = node.cluster.self;
    const newNode = await startNodeThatKnows([`localhost:${port}`, `127.0.0.1:${port}`]);
    await allUp([node, newNode]);

    await expect.poll(() => endpoints(newNode).map(({ state }) => state)).toEqual(["joined", "joined"]);
    expect(newNode.cluster.membership.size).toBe(2);
    expect(newNode.cluster.explain().associations.open).toBe(1);
  });
});

it("a node behind a port mapping is reachable through it, also for nodes that learn of it by gossip", async () => {
  const [proxy, bindPort] = [await FaultyProxy.start(0, onTestFinished), await freePort()];
  proxy.targetPort = bindPort;
  const mapped = await startNode(({ node }) => {
    node.port = proxy.port;
    node.bindPort = bindPort;
  });
  const second = await joinVia(mapped, "127.0.0.1");
  expect(proxy.accepted).toBe(1);

  // The third node only knows the second one, which passes on the mapped address.
  const third = await startNodeThatKnows([second.cluster.self.address]);
  await allUp([mapped, second, third]);

  expect(third.cluster.membership.at({ host: "127.0.0.1", port: proxy.port })?.node.id).toBe(mapped.cluster.self.id);
});

it("a node that is told to join itself stays alone, under all its names", async () => {
  const node = await startNode();
  const { port } = node.cluster.self;

  await node.cluster.join(`127.0.0.1:${port}`);
  await node.cluster.join(`localhost:${port}`);

  expect(node.cluster.membership.size).toBe(1);
  expect(node.cluster.explain().rejections).toEqual({});
  expect(node.cluster.explain().situation.code).toBe("NOBODY_FOUND");
});

it("joining a node of another system fails immediately with that reason", async () => {
  const node = await startNode();
  const foreign = node.cluster.join("payments@127.0.0.1:7337");

  await expect(foreign).rejects.toMatchObject({ code: "JOIN_REJECTED" });
});
