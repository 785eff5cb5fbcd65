import { once } from "node:events";
import { createServer, type RequestListener } from "node:http";
import { createServer as createHttpsServer } from "node:https";
import { createServer as createTcpServer } from "node:net";
import { PassThrough, Readable } from "node:stream";
import { text } from "node:stream/consumers";
import { Agent, DecoratorHandler, type Dispatcher, fetch, interceptors } from "undici";
import { describe, expect, it, vi } from "vitest";
import { TestAuthority } from "../../../../membership/test/support/certificates.js";
import { undiciInterceptor } from "../../../src/traffic/index.js";
import { clientOf, echo, REFUSING, serve } from "./services.js";

type Interceptor = Dispatcher.DispatcherComposeInterceptor;

const below = (interceptor: Interceptor) => ({ agent: new Agent().compose(interceptor) });

/** A server that counts its requests, and breaks the connection after each. */
function crashing() {
  const bodies: string[] = [];
  const listener: RequestListener = async (request) => {
    bodies.push(await text(request));
    request.socket.destroy();
  };
  return { bodies, listener };
}

describe("a request goes to another instance", () => {
  it.for<[string, () => unknown]>([
    ["a string", () => "ab"],
    ["a stream", () => Readable.from(["a", "b"])],
    ["a web stream", () => ReadableStream.from([Buffer.from("ab")])],
    ["an iterator", () => ["a", "b"].values()],
  ])("with its whole body, %s, and under the name of the service, if one refuses", async ([, body]) => {
    const { request, total } = clientOf([REFUSING[0], await serve(echo)]);
    expect([await request({ body: body() as never }), total("failures"), total("repetitions")]).toEqual([
      "orders ab",
      1,
      1,
    ]);
  });

  it("with the headers that it had when it was made", async () => {
    const { request } = clientOf([
      REFUSING[0],
      await serve(({ headers }, response) => response.end(headers.authorization)),
    ]);
    const headers = { authorization: "" };
    const responses = ["ann", "bob"].map((user) =>
      request({ headers: Object.assign(headers, { authorization: user }) }),
    );
    expect(await Promise.all(responses)).toEqual(["ann", "bob"]);
  });

  it("with an empty stream that has ended, as a gateway passes for a GET", async () => {
    const { dispatcher } = clientOf([REFUSING[0], await serve(echo)]);
    const body = new Readable({ read() {} });
    body.push(null);
    const response = await dispatcher
      .compose(interceptors.redirect({ maxRedirections: 1 }))
      .request({ origin: "http://orders", path: "/", method: "POST", body });
    expect(await response.body.text()).toBe("orders ");
  });

  it("if the agent resolves the names of the instances", async () => {
    const lookup = (_: unknown, __: unknown, done: (error: null, all: object[]) => void) =>
      done(null, [{ address: "127.0.0.1", family: 4 }]);
    const named = [REFUSING[0], await serve(echo)].map((address) => address.replace("127.0.0.1", "server.test"));
    expect(await clientOf(named, below(interceptors.dns({ lookup } as never))).request()).toBe("orders ");
  });

  it("but not if an interceptor of the agent waits for the first chunk of its body", async () => {
    const compressing: Interceptor = (dispatch) => (options, handler) => {
      void text(options.body as Readable).catch(() => {});
      return dispatch({ ...options, body: null }, handler);
    };
    const { request } = clientOf([REFUSING[0], await serve(echo)], below(compressing));
    await expect(request({ body: new PassThrough() })).rejects.toMatchObject({ code: "ECONNREFUSED" });
  });

  it("if an address fits no URL", async () => {
    const { request, total } = clientOf(["::1%lo:8080", await serve(echo)]);
    expect([await request(), total("failures")]).toEqual(["orders ", 1]);
  });

  it("only until its caller leaves, who gets the error at once", async () => {
    const caller = new AbortController();
    const held: (() => void)[] = [];
    const slowly: Interceptor = (dispatch) => (options, handler) => held.push(() => dispatch(options, handler)) > 0;
    const { load, request, total } = clientOf(REFUSING, below(slowly));
    const response = request({ signal: caller.signal });
    await vi.waitFor(() => (held[0] as () => void)());
    await expect.poll(() => held.length).toBe(2);
    caller.abort();
    await expect(response).rejects.toMatchObject({ name: "AbortError" });
    held[1]?.();
    await expect.poll(load).toBe(0);
    expect(total("calls")).toBe(2);
  });

  it("but not that of a fetch that was aborted while it connected", async () => {
    const caller = new AbortController();
    const leaving: Interceptor = (dispatch) => (options, handler) => {
      caller.abort();
      return dispatch(options, handler);
    };
    const { dispatcher, total } = clientOf(REFUSING, below(leaving));
    await expect(fetch("http://orders/", { dispatcher, signal: caller.signal })).rejects.toThrow();
    await expect.poll(() => total("failures")).toBe(1);
    expect(total("calls")).toBe(1);
  });

  it.for<[string, () => unknown]>([
    ["a stream", () => Readable.from(["a", "b"])],
    ["a web stream", () => ReadableStream.from([Buffer.from("ab")])],
    ["an iterator", () => ["a", "b"].values()],
    ["an async iterator", () => Readable.from(["a", "b"]).iterator()],
  ])("but not if an interceptor of the agent has read its body, %s", async ([, body]) => {
    const signing: Interceptor = (dispatch) => (options, handler) => {
      void text(options.body as never).then((read) => dispatch({ ...options, body: read }, handler));
      return true;
    };
    const { request } = clientOf([REFUSING[0], await serve(echo)], below(signing));
    await expect(request({ body: body() as never })).rejects.toMatchObject({ code: "ECONNREFUSED" });
  });

  it.for([false, true])("but not after it was sent, even if the agent hides its start (%s)", async (isHidden) => {
    class Hiding extends DecoratorHandler {
      onRequestStart(): void {}
    }
    const hiding: Interceptor = (dispatch) => (options, handler) => dispatch(options, new Hiding(handler));
    const { bodies, listener } = crashing();
    const { request, total } = clientOf([await serve(listener), await serve(listener)], isHidden ? below(hiding) : {});
    await expect(request({ body: "pay" })).rejects.toThrow();
    expect([bodies, total("failures")]).toEqual([["pay"], 1]);
  });

  it("but not if the agent has failed to connect to another host", async () => {
    const askingForToken: Interceptor = (dispatch) => (options, handler) =>
      dispatch({ ...options, origin: `http://${REFUSING[0]}` }, handler);
    const { request, total } = clientOf([await serve(echo), await serve(echo)], below(askingForToken));
    await expect(request()).rejects.toMatchObject({ code: "ECONNREFUSED" });
    expect(total("calls")).toBe(1);
  });
});

describe("an instance is blamed for", () => {
  it("the status 500, which reaches the caller, and which the report of the ejection names", async () => {
    const { reports, request } = clientOf([await serve((_, response) => response.writeHead(500).end("a bug"))]);
    for (let call = 0; call < 3; call++) expect(await request()).toBe("a bug");
    await expect.poll(() => reports).toEqual([expect.stringContaining("the last with the status 500")]);
  });

  it("a body that breaks", async () => {
    const { request, total } = clientOf([await serve((_, response) => response.write("a", () => response.destroy()))]);
    await expect(request()).rejects.toThrow();
    await expect.poll(() => total("failures")).toBe(1);
  });

  it("a timeout of the caller", async () => {
    const caller = new AbortController();
    const { dispatcher, total } = clientOf([await serve(() => caller.abort(new DOMException("", "TimeoutError")))]);
    await expect(fetch("http://orders/", { dispatcher, signal: caller.signal })).rejects.toThrow();
    await expect.poll(() => total("failures")).toBe(1);
  });
});

it("an instance that alone responds with 404 gets few calls, and is not ejected", async () => {
  const instances = [await serve((_, response) => response.writeHead(404).end("none")), await serve(echo)];
  const { request, total } = clientOf(instances, { key: () => undefined });
  const bodies = [];
  for (let call = 0; call < 80; call++) bodies.push(await request());
  expect(bodies.filter((body) => body === "none").length).toBeOneOf([3, 4, 5, 6, 7, 8, 9, 10]);
  expect(total("failures")).toBe(0);
});

describe("an instance is not blamed, and its call ends, after", () => {
  const caller = new AbortController();
  async function* throwing() {
    yield "a";
    throw new Error("a bug in the export");
  }
  const broken = () => {
    const body = new PassThrough();
    body.write("a");
    return body.once("data", () => body.destroy(Object.assign(new Error("aborted"), { code: "ECONNRESET" }))).pause();
  };

  it.for<[string, (client: ReturnType<typeof clientOf>) => Promise<unknown>]>([
    ["an abort", ({ request }) => request({ path: "/abort", signal: caller.signal })],
    ["an invalid header", ({ request }) => request({ headers: { name: "a\nb" } })],
    ["a wrong length", ({ request }) => request({ body: "tea", headers: { "content-length": "9" } })],
    ["an iterator that throws", ({ request }) => request({ body: throwing() as never })],
    ["a body whose own client has left", ({ request }) => request({ body: broken() })],
    [
      "an upgrade that is not offered",
      ({ dispatcher }) => dispatcher.upgrade({ origin: "http://orders", path: "/" } as never),
    ],
  ])("%s", async ([, mistake]) => {
    const listener: RequestListener = (request, response) =>
      request.url === "/abort" ? caller.abort() : echo(request, response);
    const client = clientOf([await serve(listener), await serve(listener)]);
    await expect(mistake(client)).rejects.toThrow();
    await expect.poll(client.load).toBe(0);
    expect([client.total("calls"), client.total("failures")]).toEqual([1, 0]);
  });

  it("an upgrade, and the start of a stream of events, which stay open", async () => {
    const server = createServer((_, response) =>
      response.writeHead(200, { "content-type": "text/event-stream" }).write("a"),
    );
    server.on("upgrade", (_, socket) =>
      socket.write("HTTP/1.1 101 OK\r\nconnection: upgrade\r\nupgrade: websocket\r\n\r\n"),
    );
    const { dispatcher, load, total } = clientOf([await serve(server)]);
    const { socket } = await dispatcher.upgrade({ origin: "http://orders", path: "/" } as never);
    const events = await fetch("http://orders/", { dispatcher });
    await new Promise(setImmediate);
    expect([load(), total("calls"), total("failures")]).toEqual([0, 2, 0]);
    socket.destroy();
    await events.body?.cancel();
  });
});

describe("with HTTPS", async () => {
  const authority = await TestAuthority.create("a test's CA");
  const secure = async (name: string) => {
    const { certificate: cert, key } = await authority.issue({
      commonName: name,
      names: [{ type: "dns", value: name }],
    });
    return await serve(createHttpsServer({ cert, key }, echo));
  };
  const trusting = () => ({ agent: new Agent({ connect: { ca: authority.certificate } }) });

  it("a request passes a plain server, a closed handshake and the certificate of another service", async () => {
    const closing = await serve(createTcpServer((socket) => socket.resume().end()));
    const { request, total } = clientOf(
      [await serve(echo), closing, await secure("billing"), await secure("orders")],
      trusting(),
    );
    expect([await request({ origin: "https://orders", body: "tea" }), total("failures")]).toEqual(["orders tea", 3]);
  });

  it("the certificate needs the name of the URL, whatever Host says", async () => {
    const { request } = clientOf([await secure("billing"), await secure("orders")], trusting());
    expect(await request({ origin: "https://orders", headers: { host: "shop.example" } })).toBe("shop.example ");
    const stranger = clientOf([await secure("billing")], trusting());
    await expect(stranger.request({ origin: "https://orders", headers: { host: "billing" } })).rejects.toMatchObject({
      code: "ERR_TLS_CERT_ALTNAME_INVALID",
    });
  });

  it("a name with the port 443 matches its URL", async () => {
    expect(await clientOf([await secure("billing")], trusting()).request({ origin: "https://billing:443" })).toBe(
      "billing ",
    );
  });
});

describe("the interceptor", () => {
  it("requires an agent, and shows the line", () => {
    const { orders } = clientOf([]);
    expect(() => undiciInterceptor({ orders }, undefined as never)).toThrow(
      "agent: new Agent({ connect: { timeout: 1_000 } })",
    );
  });

  it("gives the agent only the requests to services, with their headers in the given form", async () => {
    const seen: unknown[] = [];
    const noting: Interceptor = (dispatch) => (options, handler) =>
      seen.push(options.headers) > 0 && dispatch(options, handler);
    const address = await serve(echo);
    const { request } = clientOf([address], below(noting));
    for (const headers of [{ a: "1" }, ["a", "1"], new Map([["a", "1"]]), null]) await request({ headers });
    expect(await request({ origin: `http://${address}` })).toBe(`${address} `);
    const entries = Object.entries({ a: "1", host: "orders" });
    expect(seen).toEqual([Object.fromEntries(entries), entries.flat(), new Map(entries), { host: "orders" }]);
  });

  it("says why there is no instance", async () => {
    await expect(fetch("http://orders/", clientOf([]))).rejects.toMatchObject({ cause: { code: "UNAVAILABLE" } });
  });

  it("warns once of the name of a service with another port", async () => {
    const { agent, orders } = clientOf([]);
    const passOn = vi.fn(() => true);
    const dispatch = undiciInterceptor({ orders }, { agent })(passOn);
    const warned = once(process, "warning");
    using emitted = vi.spyOn(process, "emitWarning");
    for (const origin of ["http://orders:8080", "http://orders:8081", "http://other:8080"]) dispatch({ origin }, {});
    expect(String(await warned)).toContain("http://orders:8080 goes to DNS");
    expect([passOn.mock.calls.length, emitted.mock.calls.length]).toEqual([3, 1]);
  });

  it("sends the requests of one key to one instance, and shows the function the URL, the query and each form of headers", async () => {
    const seen: string[] = [];
    const instances = await Promise.all([1, 2, 3].map((number) => serve((_, response) => response.end(`${number}`))));
    const { request } = clientOf(instances, {
      key: ({ headers, url }) => (seen.push(`${url} ${headers.get("X-User")}`) ? url.searchParams.get("user") : null),
    });
    const forms = [
      { "x-user": ["a", "b"] },
      ["X-USER", "a", "x-user", "b"],
      new Map([["x-user", "a, b"]]),
      new Map([["x-user", "a, b"]]).entries(),
    ];
    const responses = new Set([await request({ origin: new URL("http://orders"), query: { user: 7 } })]);
    for (const headers of forms) responses.add(await request({ path: "/?user=7", headers }));
    expect(responses.size).toBe(1);
    expect(seen).toEqual(["http://orders/?user=7 null", ...forms.map(() => "http://orders/?user=7 a, b")]);
  });
});
