import { randomUUID } from "node:crypto";
import { once } from "node:events";
import type { IncomingMessage, Server } from "node:http";
import type { AddressInfo } from "node:net";
import { Client } from "@modelcontextprotocol/sdk/client/index.js";
import { StreamableHTTPClientTransport } from "@modelcontextprotocol/sdk/client/streamableHttp.js";
import { McpServer } from "@modelcontextprotocol/sdk/server/mcp.js";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { expect, it, onTestFinished, vi } from "vitest";
import { z } from "zod";
import { exampleModule } from "./support/example-module.ts";
import { MESSAGE_BYTES, simulatedNodes } from "./support/simulated-nodes.ts";

const { serveSessions } = (await import(exampleModule("../examples/mcp/README", "class Session"))) as {
  readonly serveSessions: (
    system: ClusterSystem,
    listen: { host: string; port: number },
    options: {
      userOf(request: IncomingMessage): string | undefined;
      stopping: AbortSignal;
      onError(error: unknown): void;
    },
  ) => Server;
};

class Session extends DistributedActor.with("respond") {
  respond(): void {}
}

/**
 * Gives each session two tools. "search" reports progress, and then runs until `finish` is called. "double" returns its
 * text twice.
 */
function addTools(): () => void {
  let finish = () => {};
  const finished = new Promise<void>((resolve) => (finish = resolve));
  const { connect } = McpServer.prototype;
  const spy = vi.spyOn(McpServer.prototype, "connect").mockImplementation(function (this: McpServer, transport) {
    this.registerTool("search", {}, async ({ _meta, sendNotification }) => {
      const params = { progressToken: _meta?.progressToken ?? 0, progress: 1 };
      await sendNotification({ method: "notifications/progress", params });
      await finished;
      return { content: [{ type: "text", text: "found" }] };
    });
    this.registerTool("double", { inputSchema: { text: z.string() } }, ({ text }) => ({
      content: [{ type: "text", text: text + text }],
    }));
    return connect.call(this, transport);
  });
  onTestFinished(() => spy.mockRestore());
  return finish;
}

async function deploy() {
  const nodes = simulatedNodes(onTestFinished);
  const finish = addTools();
  const errors: unknown[] = [];
  const start = async () => {
    const system = await nodes.start();
    const stopping = new AbortController();
    const userOf = ({ headers }: IncomingMessage) => headers.authorization;
    const options = { userOf, stopping: stopping.signal, onError: (error: unknown) => errors.push(error) };
    const server = serveSessions(system, { host: "127.0.0.1", port: 0 }, options);
    onTestFinished(() => server.close().closeAllConnections());
    await Promise.all([once(server, "listening"), system.cluster.joined()]);
    const stop = async () => {
      stopping.abort();
      await once(server, "close");
      await system.shutdown();
    };
    return { system, stop, url: `http://127.0.0.1:${(server.address() as AddressInfo).port}/mcp` };
  };
  const servers = await Promise.all([start(), start(), start()]);
  await nodes.pass(2_000);
  const sessions = entities(servers[0].system).proxy("mcp", Session);

  /** A client behind a load balancer that sends each request to the next of `route.to`. */
  const open = async (user = "ada") => {
    const route: { to: readonly { url: string }[] } = { to: servers };
    let requests = 0;
    const balanced = (_: unknown, init?: RequestInit) => fetch(route.to[requests++ % route.to.length]?.url ?? "", init);
    const transport = new StreamableHTTPClientTransport(new URL(servers[0].url), {
      fetch: balanced,
      requestInit: { headers: { authorization: user } },
    });
    const client = new Client({ name: "test", version: "1.0.0" });
    await client.connect(transport as Parameters<typeof client.connect>[0]);
    onTestFinished(() => client.close());
    const textOf = (result: object) => (result as { content: { text: string }[] }).content[0]?.text;
    const add = (item: string) => client.callTool({ name: "add", arguments: { item } }).then(textOf);
    const double = (text: string) => client.callTool({ name: "double", arguments: { text } }).then(textOf);
    /** Resolves when the tool runs. */
    const search = (signal = new AbortController().signal) =>
      new Promise<{ result: Promise<unknown> }>((resolve) => {
        const call = client.callTool({ name: "search" }, undefined, { signal, onprogress: () => resolve({ result }) });
        const result = call.then(textOf, String);
      });
    const id = String(transport.sessionId);
    const key = `${user}/${id}`;
    const owns = ({ system }: { system: ClusterSystem }) => String(system.cluster.self) === sessions.ownerOf(key);
    const [owner, ...others] = servers.toSorted((a, b) => Number(owns(b)) - Number(owns(a))) as typeof servers;
    return { id, key, transport, route, add, double, search, owner, others };
  };
  return { ...nodes, start, servers, sessions, open, finish, errors };
}

it("a client of an MCP server keeps its session whichever process its requests reach, until it ends it", async () => {
  const { open, sessions, errors } = await deploy();
  const { add, search, transport, key } = await open();
  await search(); // a running tool delays no other
  const items = ["apples", "bread", "cheese", "dates"];
  for (const [at, item] of items.entries()) {
    expect(await add(item)).toBe(`In the cart: ${items.slice(0, at + 1).join(", ")}`);
  }
  expect(await sessions.has(key)).toBe(true);
  await transport.terminateSession();
  await expect.poll(() => sessions.has(key)).toBe(false);
  expect(errors).toEqual([]);
});

it("running tools finish when a process joins, even if they outlast the time that a move waits for streams", async () => {
  const { open, start, pass, finish, errors } = await deploy();
  const clients = await Promise.all(Array.from({ length: 12 }, () => open())); // about three of them move
  for (const { add } of clients) await add("apples");
  const searches = await Promise.all(clients.map(({ search }) => search()));
  await start();
  await pass(130_000);
  finish();
  for (const { result } of searches) expect(await result).toBe("found");
  for (const { add } of clients) expect(await add("bread")).toBe("In the cart: apples, bread");
  expect(errors).toEqual([]);
});

it.each(["owns the session", "took the request"])(
  "a running tool finishes, and its session continues, when the process restarts that %s",
  async (role) => {
    const { open, pass, finish, errors } = await deploy();
    const { add, search, route, owner, others } = await open();
    await add("apples");
    route.to = [others[0]];
    const { result } = await search();
    route.to = [others[1]];
    const stopped = (role === "owns the session" ? owner : others[0]).stop();
    await pass(3_000);
    finish();
    expect(await result).toBe("found");
    await stopped;
    expect(await add("bread")).toBe("In the cart: apples, bread");
    expect(errors).toEqual([]);
  },
);

it("a tool that the client has cancelled does not keep its session from moving", async () => {
  const { open, errors } = await deploy();
  const { add, search, route, owner, others } = await open();
  route.to = others;
  const cancel = new AbortController();
  await search(cancel.signal);
  cancel.abort();
  await add("apples");
  await owner.stop();
  expect(await add("bread")).toBe("In the cart: apples, bread");
  expect(errors).toEqual([]);
});

it("a crash fails the running tool for the client and in the log, and the next request gets 404", async () => {
  const { open, world, errors } = await deploy();
  const { add, search, route, owner, others } = await open();
  route.to = others;
  const { result } = await search();
  world.kill(owner.system);
  expect(await result).toContain("NODE_DOWN");
  expect(errors).toContainEqual(expect.objectContaining({ code: "NODE_DOWN" }));
  await expect(add("apples")).rejects.toMatchObject({ code: 404 });
});

it("large requests and results pass, and those above the size of a message fail for the client and in the log", async () => {
  const { open, errors } = await deploy();
  const { double, route, others } = await open();
  route.to = others;
  const item = "x".repeat(2 * Math.round(MESSAGE_BYTES * 0.3));
  await expect(double(item + item)).rejects.toMatchObject({ code: 413 });
  expect(await double(item.slice(item.length / 2))).toHaveLength(item.length);
  await expect(double(item)).rejects.toThrow("TOO_LARGE");
  expect(errors).toMatchObject([{ code: "TOO_LARGE" }, { remote: { code: "TOO_LARGE" } }]);
});

async function statusAt(url: string, method: string, body: string | null, more: Record<string, string>) {
  const headers = { accept: "application/json, text/event-stream", "content-type": "application/json", ...more };
  const response = await fetch(url, { method, headers, body });
  await response.text();
  return response.status;
}

function opening(name: string): string {
  const params = { protocolVersion: "2025-06-18", capabilities: {}, clientInfo: { name, version: "1" } };
  return JSON.stringify({ jsonrpc: "2.0", id: 1, method: "initialize", params });
}

it("a session opens only for a known user, not from a web page, and not with a large request", async () => {
  const { servers, sessions } = await deploy();
  const post = (name: string, headers: Record<string, string>) =>
    statusAt(servers[0].url, "POST", opening(name), headers);
  expect.soft(await post("test", {})).toBe(401);
  expect.soft(await post("test", { authorization: "ada", origin: "https://other.example" })).toBe(403);
  expect.soft(await post("x".repeat(100_000), { authorization: "ada" })).toBe(413);
  for await (const key of sessions.keys()) expect.unreachable(`${key} is left`);
});

it("a user cannot reach the session of another user", async () => {
  const { servers, open } = await deploy();
  const { id, add } = await open();
  expect(await statusAt(servers[0].url, "DELETE", null, { authorization: "eve", "mcp-session-id": id })).toBe(404);
  expect(await add("apples")).toBe("In the cart: apples");
});

it("the 21st session of a user ends the oldest session of that user, and no other", async () => {
  const { servers, sessions, open, errors } = await deploy();
  const [other, oldest, second] = [await open("bob"), await open(), await open()];
  for (let count = 3; count <= 21; count++) {
    expect(await statusAt(servers[0].url, "POST", opening("test"), { authorization: "ada" })).toBe(200);
  }
  await expect(oldest.add("apples")).rejects.toMatchObject({ code: 404 });
  expect(await sessions.has(oldest.key)).toBe(false);
  for (const { add } of [other, second]) expect(await add("apples")).toBe("In the cart: apples");
  expect(errors).toEqual([]);
});

it("a cart refuses a long item, and its 101st item", async () => {
  const { add } = await (await deploy()).open();
  expect.soft(await add("x".repeat(201))).not.toContain("In the cart");
  await Promise.all(Array.from({ length: 100 }, () => add("tea")));
  expect(await add("tea")).toBe("The cart is full.");
});

it("bad requests get the status that says why, and leave no session behind", async () => {
  const { servers, sessions, errors } = await deploy();
  const statusOf = (method: string, body: string | null, id?: string) =>
    statusAt(servers[0].url, method, body, { authorization: "ada", ...(id !== undefined && { "mcp-session-id": id }) });
  const ping = JSON.stringify({ jsonrpc: "2.0", id: 1, method: "ping" });
  expect(await statusOf("POST", "{")).toBe(400);
  expect(await statusOf("POST", ping)).toBe(400);
  expect(await statusOf("GET", null)).toBe(400);
  expect(await statusOf("PUT", ping)).toBe(405);
  expect(await statusOf("POST", " ".repeat(5 * 1024 * 1024))).toBe(413);
  for (const id of ["", "i".repeat(2_000), randomUUID()]) expect(await statusOf("POST", ping, id)).toBe(404);
  for await (const key of sessions.keys()) expect.unreachable(`${key} is left`);
  expect(errors).toEqual([]);
});
