import { once } from "node:events";
import { createServer } from "node:http";
import { connect as connectHttp2, createServer as createHttp2Server } from "node:http2";
import { type AddressInfo, connect, type Server } from "node:net";
import { ClusterSystem } from "@rollcall/cluster";
import { type ManagementHandler, managementHandler } from "@rollcall/management";
import express from "express";
import fastify from "fastify";
import { afterAll, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { codeOf, TOKEN, WITH_TOKEN } from "./support/ask.js";

let system: ClusterSystem;
beforeAll(async () => {
  system = await ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
  });
  await system.cluster.joined();
});
afterAll(() => system.shutdown());

const mounted = (): ManagementHandler =>
  managementHandler(system, { requireToken: false, token: TOKEN, path: "/cluster" });

async function listen(server: Server): Promise<string> {
  await new Promise<void>((resolve) => {
    server.listen(0, "127.0.0.1", resolve);
  });
  onTestFinished(() => void server.close());
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** Each starts a server that has the management at `/cluster`, and another route. */
const SERVERS: Readonly<Record<string, () => Promise<string>>> = {
  "node:http": () => {
    const management = mounted();
    return listen(
      createServer((request, response) => {
        if (request.url?.startsWith("/cluster")) management(request, response);
        else response.end("shop");
      }),
    );
  },
  "node:http as a middleware": () => {
    const management = mounted();
    return listen(createServer((request, response) => management(request, response, () => response.end("shop"))));
  },
  "express with app.use(path, …)": () => {
    const app = express();
    app.use("/cluster", managementHandler(system, { requireToken: false, token: TOKEN }));
    app.get("/", (_, response) => void response.send("shop"));
    return listen(createServer(app));
  },
  "express with the option path, after a parser of bodies": () => {
    const app = express();
    app.use(express.json(), mounted());
    app.get("/", (_, response) => void response.send("shop"));
    return listen(createServer(app));
  },
  fastify: async () => {
    const app = fastify();
    const management = mounted();
    app.all("/cluster", management);
    app.all("/cluster/*", management);
    app.get("/", async () => "shop");
    onTestFinished(() => app.close());
    return await app.listen({ port: 0, host: "127.0.0.1" });
  },
};

describe.each(Object.entries(SERVERS))("the management in %s", (_, start) => {
  it("answers below its path, and leaves other paths to the application", async () => {
    const url = await start();
    const members = await fetch(`${url}/cluster/members`);
    expect(await members.json()).toMatchObject({ self: String(system.cluster.self) });
    expect(await (await fetch(url)).text()).toBe("shop");
    const unknown = await fetch(`${url}/cluster/nope`);
    expect([unknown.status, await codeOf(unknown)]).toEqual([404, "NOT_FOUND"]);
  });

  it("reads bodies, and checks the token", async () => {
    const url = await start();
    const down = (headers: Record<string, string>) =>
      fetch(`${url}/cluster/down`, {
        method: "POST",
        headers: { "content-type": "application/json", ...headers },
        body: JSON.stringify({ node: "10.0.0.99:7337" }),
      });
    expect((await down({})).status).toBe(401);
    expect(await (await down(WITH_TOKEN)).json()).toEqual({
      error: { code: "UNKNOWN_NODE", message: expect.stringContaining("10.0.0.99:7337") },
    });
  });

  it("sends browsers to the page with a slash at its end, where relative addresses work", async () => {
    const url = await start();
    const page = await fetch(`${url}/cluster`, { headers: { accept: "text/html" } });
    expect([page.url, page.status]).toEqual([`${url}/cluster/`, 200]);
  });

  it("sends events", async () => {
    const url = await start();
    const client = new AbortController();
    const { body } = await fetch(`${url}/cluster/events`, { signal: client.signal });
    const { value } = (await body?.getReader().read()) ?? {};
    expect(new TextDecoder().decode(value)).toMatch(/^id: 1\nevent: snapshot\n/);
    client.abort();
  });
});

describe("a handler in express without a path", () => {
  it("leaves unknown paths to the application", async () => {
    const app = express();
    app.use(managementHandler(system, { requireToken: false }));
    app.get("/orders", (_, response) => void response.send("orders"));
    const url = await listen(createServer(app));
    expect(await (await fetch(`${url}/orders`)).text()).toBe("orders");
    expect((await fetch(`${url}/live`)).status).toBe(200);
  });
});

it("the management answers over HTTP/2", async () => {
  const server = createHttp2Server(mounted() as never);
  const url = await listen(server);
  const session = connectHttp2(url);
  onTestFinished(() => void session.destroy());
  const ask = async (path: string) => {
    const stream = session.request({ ":path": path });
    const [headers] = await once(stream, "response");
    const [body] = await once(stream, "data");
    stream.close();
    return [headers[":status"], String(body)];
  };
  expect(await ask("/cluster/live")).toEqual([200, '{\n  "status": "live"\n}\n']);
  expect(await ask("/cluster/members")).toEqual([200, expect.stringContaining(String(system.cluster.self))]);
  expect(await ask("/cluster/events")).toEqual([200, expect.stringContaining("event: snapshot")]);
});

describe("requests that no client library sends", () => {
  /** Sends text to the server, and returns the first line of the answer. */
  async function send(url: string, text: string): Promise<string> {
    const socket = connect(Number(new URL(url).port), "127.0.0.1").end(text);
    let answer = "";
    for await (const part of socket) answer += part;
    return answer.split("\r\n")[0] ?? "";
  }

  it.each([
    [
      "another host in the address than in the header",
      "GET http://rebound.example.org/members HTTP/1.1\r\nHost: localhost",
    ],
    ["HTTP/1.0, as nginx sends it by default", "GET /members HTTP/1.0\r\nHost: localhost"],
    ["HTTP/1.0 without a host", "GET /members HTTP/1.0"],
    ["a line break in the host", "GET /members HTTP/1.1\r\nHost: localhost\r\n .example.org"],
  ])("%s does not get around the token", async (_, head) => {
    const url = await listen(createServer(managementHandler(system, { requireToken: false, token: TOKEN })));
    expect(await send(url, `${head}\r\nConnection: close\r\n\r\n`)).toMatch(/^HTTP\/1\.1 (401|400) /);
  });

  it("an address as for a proxy works", async () => {
    const url = await listen(createServer(managementHandler(system, { requireToken: false, token: TOKEN })));
    const head = "GET http://localhost/members?x=1 HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n";
    expect(await send(url, head)).toBe("HTTP/1.1 200 OK");
  });

  it("a body that grows too large is refused before its end", async () => {
    const url = await listen(createServer(managementHandler(system, { requireToken: false, token: TOKEN })));
    const head = `POST /down HTTP/1.1\r\nHost: localhost\r\nAuthorization: Bearer ${TOKEN}\r\nTransfer-Encoding: chunked\r\n\r\n`;
    const socket = connect(Number(new URL(url).port), "127.0.0.1");
    onTestFinished(() => void socket.destroy());
    socket.write(`${head}5000\r\n${"x".repeat(0x5000)}\r\n`);
    const [first] = await new Promise<Buffer[]>((resolve) => {
      socket.once("data", (part: Buffer) => resolve([part]));
    });
    expect(String(first)).toMatch(/^HTTP\/1\.1 413 /);
  });
});
