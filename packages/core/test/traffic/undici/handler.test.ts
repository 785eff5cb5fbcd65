/** What the interceptor does between the caller's handler and the agent, which these tests both play. */
import { channel } from "node:diagnostics_channel";
import { Readable } from "node:stream";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { inMemoryDiscovery } from "../../../src/index.js";
import { balancer, type UndiciInterceptorOptions, undiciInterceptor } from "../../../src/traffic/index.js";
import { isConnectError, watchConnectErrors } from "../../../src/traffic/undici/connect-errors.js";
import type { RequestOptions, ResponseHandler } from "../../../src/traffic/undici/dispatch.js";
import { RequestBody } from "../../../src/traffic/undici/request-body.js";
import { world } from "../../support/world.js";

const coded = (code: string) => Object.assign(new Error(code), { code });

/** An error that undici has published as that of a connection to this host and port. */
function connectError(host: string): Error {
  const error = coded("ECONNREFUSED");
  channel("undici:client:connectError").publish({ connectParams: { host }, error });
  return error;
}

function intercepting({ key }: Pick<UndiciInterceptorOptions, "key"> = {}, names = ["orders"]) {
  const { clock } = world();
  const instances = ["a", "b", "c"].map((host, at) => ({ host, port: 1, metadata: { priority: String(at) } }));
  const orders = balancer(inMemoryDiscovery(instances), { clock, report() {} });
  onTestFinished(() => orders[Symbol.dispose]());
  const sent: { options: RequestOptions; events: Required<ResponseHandler> }[] = [];
  const agent = { dispatch: vi.fn((options, events) => sent.push({ options, events }) > 0) };
  const services = Object.fromEntries(names.map((name) => [name, orders]));
  const dispatch = undiciInterceptor(services, { agent, key })<RequestOptions, ResponseHandler>(() => false);
  const request = async (handler: ResponseHandler, options: RequestOptions = {}) => {
    expect(dispatch({ origin: "http://orders", path: "/", ...options }, handler)).toBe(true);
    await clock.advance(0);
    return sent.at(-1)?.events as Required<ResponseHandler>;
  };
  /** How the balancer sees the first instance. */
  const status = async () => {
    await clock.advance(0);
    const { load, totals } = orders.explain()[0] ?? expect.fail();
    return { load, failures: totals.failures };
  };
  /** The latest attempt gets no connection. */
  const refuse = async () => {
    const { events, options } = sent.at(-1) ?? expect.fail();
    const error = connectError(new URL(String(options.origin)).host);
    events.onResponseError(null, error);
    await clock.advance(0);
    return error;
  };
  return { agent, dispatch, orders, refuse, request, sent, status };
}

describe("the handler of a request", () => {
  const EVENTS = [
    ["onRequestStart", "controller", "context"],
    ["onBodySent", "chunk"],
    ["onRequestSent"],
    ["onResponseStarted"],
    ["onResponseStart", "controller", 200, {}, "OK"],
    ["onResponseData", "controller", "chunk"],
    ["onRequestUpgrade", "controller", 101, {}, "socket"],
    ["onResponseEnd", "controller", "trailers"],
    ["onResponseError", "controller", "error"],
  ] as const;

  it("gets each event with its arguments, and needs a method for none of them", async () => {
    const { request } = intercepting();
    const heard: unknown[][] = [];
    const hearing = EVENTS.map(([name]) => [name, (...details: unknown[]) => heard.push([name, ...details])]);
    for (const handler of [Object.fromEntries(hearing), {}]) {
      const events = await request(handler);
      for (const [name, ...details] of EVENTS) Reflect.apply(events[name], events, details);
    }
    expect(heard).toEqual(EVENTS);
  });

  it.each(["onResponseStart", "onResponseData"] as const)("is to blame for what it throws in %s", async (name) => {
    const { request, status } = intercepting();
    const error = coded("ENOSPC");
    const events = await request({
      [name]() {
        throw error;
      },
    });
    expect(() => events[name](null, 200)).toThrow(error);
    events.onResponseError(null, error);
    expect(await status()).toEqual({ load: 0, failures: 0 });
  });

  it("gets only the last error if no instance can be reached, and one controller before that", async () => {
    const { refuse, request } = intercepting();
    const handler = { onRequestStart: vi.fn(), onResponseError: vi.fn() };
    await request(handler);
    const errors = [await refuse(), await refuse(), await refuse()];
    expect(handler.onResponseError).toHaveBeenCalledOnce();
    expect(handler.onResponseError.mock.lastCall?.[1]).toBe(errors[2]);
    expect(handler.onRequestStart.mock.calls).toMatchObject([[{ aborted: false, paused: false, reason: null }, null]]);
  });

  it.each([
    ["connects", [[{ aborted: true, reason: "left" }, "left"]], ["AbortError"]],
    ["is being sent", [], []],
    ["is being responded to", [], []],
  ])("that aborts through that controller while the next attempt %s is handled once", async (phase, errors, aborts) => {
    const { refuse, request, sent } = intercepting();
    const handler = { onRequestStart: vi.fn(), onResponseError: vi.fn() };
    await request(handler);
    await refuse();
    const { events } = sent[1] ?? expect.fail();
    const abort = vi.fn();
    if (phase !== "connects") events.onRequestStart({ abort }, null);
    if (phase === "is being responded to") events.onResponseStart({ abort }, 200, {});
    handler.onRequestStart.mock.calls[0]?.[0].abort("left");
    if (phase === "connects") events.onRequestStart({ abort }, null);
    expect(handler.onResponseError.mock.calls).toMatchObject(errors);
    expect(abort.mock.calls.map(([reason]) => reason.name)).toEqual(aborts);
  });

  it("that throws when it gets that controller ends the request with its error", async () => {
    const { refuse, request, sent } = intercepting();
    const error = new Error("left");
    const onResponseError = vi.fn();
    await request({
      onResponseError,
      onRequestStart() {
        throw error;
      },
    });
    await refuse();
    expect([sent.length, onResponseError.mock.calls]).toEqual([1, [[null, error]]]);
  });

  it("that aborts between two attempts prevents the second one", async () => {
    const { refuse, request, sent } = intercepting();
    const onRequestStart = vi.fn();
    await request({ onRequestStart });
    const refusing = refuse();
    onRequestStart.mock.calls[0]?.[0].abort("left");
    await refusing;
    expect(sent).toHaveLength(1);
  });

  it("gets what the agent throws, for which no instance is blamed", async () => {
    const { agent, request, status } = intercepting();
    const error = coded("EINVAL");
    agent.dispatch.mockImplementation(() => {
      throw error;
    });
    const onResponseError = vi.fn();
    await request({ onResponseError });
    expect([onResponseError.mock.calls, await status()]).toEqual([[[null, error]], { load: 0, failures: 0 }]);
  });

  it("gets what the function key throws, and nothing is sent", async () => {
    const { request, sent } = intercepting({ key: () => JSON.parse("no JSON") });
    const onResponseError = vi.fn();
    await request({ onResponseError });
    expect([onResponseError.mock.calls, sent]).toEqual([[[null, expect.any(SyntaxError)]], []]);
  });

  it("is refused if it has only the methods of an older undici", async () => {
    const { request } = intercepting();
    await request({ onConnect() {}, onRequestStart() {} } as ResponseHandler);
    await expect(request({ onConnect() {} } as ResponseHandler)).rejects.toMatchObject({
      code: "MISCONFIGURED",
      message: expect.stringContaining("undici 8"),
    });
  });
});

it.each([
  { code: 399, type: "text/html", load: 1, failures: 0 },
  { code: 400, type: "text/html", load: 0, failures: 0 },
  { code: 499, type: "text/html", load: 0, failures: 0 },
  { code: 500, type: "text/html", load: 0, failures: 1 },
  { code: 200, type: "Text/Event-Stream; charset=utf-8", load: 0, failures: 0 },
  { code: 200, type: "multipart/related; type=text/event-stream", load: 1, failures: 0 },
])("the status $code with $type leaves a load of $load and $failures failures", async ({ code, type, ...expected }) => {
  const { request, status } = intercepting();
  (await request({})).onResponseStart(null, code, { "content-type": type });
  expect(await status()).toEqual(expected);
});

describe("a balancer of the program", () => {
  /** Calls its only instance, and passes no attempt to the work. */
  function calling(names: string[], key?: UndiciInterceptorOptions["key"]) {
    const calls: unknown[][] = [];
    const balancerOf = (name: string) => ({
      async call(work: (target: object) => unknown, options: unknown) {
        calls.push([name, options]);
        await work({ address: "a:1" });
      },
    });
    const agent = {
      dispatch(_: unknown, events: ResponseHandler) {
        events.onResponseStart?.(null, 404, {});
        events.onResponseEnd?.();
        return true;
      },
    };
    const services = Object.fromEntries(names.map((name) => [name, balancerOf(name)]));
    const dispatch = undiciInterceptor(services as never, { agent, key })<RequestOptions, ResponseHandler>(() => false);
    const onResponseEnd = vi.fn();
    dispatch({ origin: "https://orders", path: "/" }, { onResponseEnd });
    expect(onResponseEnd).toHaveBeenCalledOnce();
    return calls;
  }

  it.each([
    [null, undefined],
    [0, { key: 0 }],
  ])("gets for the key %j the options %j", (key, options) => {
    expect(calling(["orders"], () => key)).toEqual([["orders", options]]);
  });

  it.each([
    ["orders", "orders:443"],
    ["orders:443", "orders"],
  ])("for orders gets the requests to https://orders among %s and %s", (...names) => {
    expect(calling(names)).toEqual([["orders", undefined]]);
  });
});

it.each([
  { code: 199, paused: true, inRow: 1 },
  { code: 200, paused: true, inRow: 0 },
  { code: 200, paused: false, inRow: 2 },
])("a timeout after the status $code, paused: $paused, turns one failure in a row into $inRow", async (row) => {
  const { orders, request } = intercepting();
  (await orders.pick()).failed();
  const events = await request({});
  events.onResponseStart(null, row.code, {});
  events.onResponseError({ aborted: true, paused: row.paused }, new DOMException("", "TimeoutError"));
  await request({});
  expect(orders.explain()[0]?.failures).toBe(row.inRow);
});

describe("the names of services", () => {
  it.each<[string, RequestOptions, object]>([
    ["orders", { origin: "http://ORDERS:80" }, { origin: "http://a:1", headers: { host: "orders" } }],
    ["orders", { origin: "https://orders" }, { origin: "https://a:1", servername: "orders" }],
    ["orders", { origin: "https://orders", servername: "shop" }, { origin: "https://a:1", servername: "shop" }],
    ["orders:3000", { origin: "http://orders:3000" }, { origin: "http://a:1", headers: { host: "orders:3000" } }],
    ["10.0.0.1", { origin: "https://10.0.0.1" }, { origin: "https://a:1", headers: { host: "10.0.0.1" } }],
    ["[fd00::1]", { origin: "https://[fd00::1]" }, { origin: "https://a:1", headers: { host: "[fd00::1]" } }],
  ])("let %s send %j as %j", async (name, given, expected) => {
    const { request, sent } = intercepting({}, [name]);
    await request({}, given);
    expect(sent[0]?.options).toEqual({ path: "/", headers: { host: "orders" }, ...expected });
  });

  it.each(["http://billing", "no URL"])("leave a request to %s to the next dispatcher", (origin) => {
    const { dispatch, sent } = intercepting();
    expect([dispatch({ origin }, {}), sent]).toEqual([false, []]);
  });

  it.each<[object, string]>([
    [{}, "services.*a balancer for each host"],
    [{ orders: undefined }, "services.orders.*a balancer"],
    [{ Orders: { call() {} } }, '"Orders".*lower case'],
    [{ "orders:80": { call() {} } }, '"orders:80".*without the port 80'],
    [{ "my orders": { call() {} } }, '"my orders".*the host of a URL'],
  ])("are refused as %j, with the words %s", (services, words) => {
    expect(() => undiciInterceptor(services as never, { agent: { dispatch: () => true } })).toThrow(
      expect.objectContaining({ code: "INVALID_OPTION", message: expect.stringMatching(words) }),
    );
  });
});

it.each(["bun", "deno"])("the interceptor is refused on %s, and names the method call", (runtime) => {
  process.versions[runtime] = "1.0.0";
  onTestFinished(() => void delete process.versions[runtime]);
  expect(intercepting).toThrow(
    expect.objectContaining({ code: "MISCONFIGURED", message: expect.stringContaining("method call") }),
  );
});

it.each<[origin: string, failed: string | object, boolean]>([
  ["http://orders:1", "orders:1", true],
  ["https://orders", "orders:443", true],
  ["http://orders:1", "10.0.0.1:1", true],
  ["http://orders:1", "orders:2", false],
  ["http://orders:1", "billing:1", false],
  ["http://10.0.0.1:1", "10.0.0.2:1", false],
  ["http://orders", "no host", false],
  ["http://orders:1", { syscall: "getaddrinfo", hostname: "Orders." }, true],
  ["http://orders:1", { syscall: "getaddrinfo", hostname: "billing" }, false],
  ["http://orders", { syscall: "read", hostname: "orders" }, false],
])("a request to %s is certainly unsent after a failure at %j: %s", (origin, failed, expected) => {
  watchConnectErrors();
  expect(isConnectError(typeof failed === "string" ? connectError(failed) : failed, origin)).toBe(expected);
});

describe("the body of a request", () => {
  it.each([["text"], [null], [["a"]], [new Uint8Array(1)], [new Readable()], [new ReadableStream()]])(
    "is passed on itself, and is unread, if it is %o",
    (given) => {
      const { isUnread, value } = new RequestBody(given);
      expect([value === given, isUnread]).toEqual([true, true]);
    },
  );

  it("is read once an iteration over it has begun", async () => {
    const chunks = async function* () {
      yield "a";
    };
    for (const given of [["a"].values(), chunks()]) {
      const body = new RequestBody(given);
      expect(body.isUnread).toBe(true);
      expect(await Array.fromAsync(body.value as Iterable<string>)).toEqual(["a"]);
      expect(body.isUnread).toBe(false);
    }
  });

  it.each<[string, (stream: Readable) => unknown]>([
    ["flows", (stream) => stream.resume()],
    ["has a listener for its first chunk", (stream) => stream.on("readable", () => {})],
    ["is destroyed", (stream) => stream.destroy()],
    ["has lost a chunk", (stream) => stream.push("a") && stream.read()],
  ])("counts as read if its stream %s", (_, use) => {
    const stream = new Readable({ read() {} });
    use(stream);
    expect(new RequestBody(stream).isUnread).toBe(false);
  });
});
