import { once } from "node:events";
import type { Server } from "node:http";
import type { AddressInfo } from "node:net";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { expect, it, onTestFinished } from "vitest";
import { exampleModule } from "./support/example-module.ts";
import { startNodes } from "./support/start-nodes.ts";

const { serveSessions } = (await import(exampleModule("mcp-sessions", "class Session"))) as {
  readonly serveSessions: (system: ClusterSystem, port: number) => Server;
};

class Session extends DistributedActor.with("handle") {
  handle(): void {}
}

it("a client of an MCP server keeps its session, whichever process its requests reach, and through a restart", async () => {
  const systems = await startNodes(3, onTestFinished);
  const ports: number[] = [];
  for (const system of systems) {
    const server = serveSessions(system, 0);
    await once(server, "listening");
    onTestFinished(() => {
      server.close();
      server.closeAllConnections();
    });
    ports.push((server.address() as AddressInfo).port);
  }

  // A move of its entity would end a stream, and shards move until all nodes have theirs.
  const shardsOf = ({ cluster }: ClusterSystem) => {
    const types = cluster.explain().actors?.extensions?.entities as Record<string, { host: { shards: object } }>;
    return types.mcp?.host.shards;
  };
  const settled = { owned: expect.toSatisfy((owned: number) => owned > 0), changing: 0 };
  await expect.poll(() => systems.map(shardsOf)).toMatchObject([settled, settled, settled]);

  // A load balancer that sends each request to the next process.
  let requests = 0;
  const balanced = (url: string | URL, init?: RequestInit) => {
    const next = new URL(url);
    next.port = String(ports[requests++ % ports.length]);
    return fetch(next, init);
  };
  const transport = new StreamableHTTPClientTransport(new URL("http://127.0.0.1/mcp"), { fetch: balanced });
  const client = new Client({ name: "test", version: "1.0.0" });
  await client.connect(transport as Parameters<typeof client.connect>[0]);
  onTestFinished(() => client.close());
  const add = async (item: string) => {
    const { content } = await client.callTool({ name: "add", arguments: { item } });
    return (content as { text: string }[])[0]?.text;
  };

  const items = ["apples", "bread", "cheese", "dates"];
  for (const [at, item] of items.entries()) {
    expect(await add(item)).toBe(`In the cart: ${items.slice(0, at + 1).join(", ")}`);
  }
  expect(requests).toBeGreaterThan(4);

  const owner = entities(systems[0] as ClusterSystem)
    .proxy("mcp", Session)
    .ownerOf(String(transport.sessionId));
  const leaving = systems.findIndex(({ cluster }) => cluster.self.toString() === owner);
  ports.splice(leaving, 1);
  await systems[leaving]?.shutdown();
  expect(await add("eggs")).toBe("In the cart: apples, bread, cheese, dates, eggs");
});
