import { once } from "node:events";
import { createServer, type IncomingMessage, type RequestListener, type ServerResponse } from "node:http";
import type { AddressInfo } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { gzipSync } from "node:zlib";
import { type DiscoveryError, formatEndpoint, systemClock } from "@rollcall/core";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { type HttpDiscoveryOptions, httpDiscovery } from "../src/index.js";

const ONE = '["10.0.0.7:7337"]';

/** A discovery with a server of its own, and a clock that the test can put forward. */
async function serving(respond: RequestListener, options: Partial<HttpDiscoveryOptions> = {}, path = "/nodes") {
  const requests: IncomingMessage[] = [];
  const server = createServer((request, response) => {
    requests.push(request);
    respond(request, response);
  });
  await once(server.listen(options.socketPath ?? { host: "127.0.0.1", port: 0 }), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  const url = `http://user:p%40ss%word@127.0.0.1:${(server.address() as AddressInfo).port ?? 1}${path}`;
  const time = { aheadMs: 0 };
  const clock = { ...systemClock, now: () => systemClock.now() + time.aheadMs };
  const discovery = httpDiscovery({ url, clock, timeoutMs: 60_000, ...options });
  const listed = async () => (await discovery.lookup()).map(formatEndpoint);
  const failure = () => discovery.lookup().then(String, (error: unknown) => error) as Promise<DiscoveryError>;
  return { discovery, requests, time, listed, failure };
}

// The format and the header are those of Prometheus' docs/http_sd.md.
describe("the format http_sd", () => {
  it("gives an instance for each target, with the labels as metadata, and reports an invalid target", async () => {
    const groups = [
      { targets: ["10.0.0.7:7400", "[fd00::9]:7400", "no port!"], labels: { zone: "東京" } },
      { targets: ["orders-1"] },
      { targets: null },
      { targets: ["10.0.0.7:7400"], labels: { zone: "大阪" } },
    ];
    const { discovery, requests } = await serving((_, response) => response.end(JSON.stringify(groups)), {
      defaultPort: 7337,
    });
    const problems: string[] = [];
    expect(await discovery.lookup({ report: ({ message }) => problems.push(message) })).toEqual([
      { host: "10.0.0.7", port: 7400, metadata: { zone: "東京" } },
      { host: "fd00::9", port: 7400, metadata: { zone: "東京" } },
      { host: "orders-1", port: 7337 },
    ]);
    expect(problems).toEqual([expect.stringContaining("no port!"), expect.stringContaining("an earlier group")]);
    expect(requests[0]?.headers["x-prometheus-refresh-interval-seconds"]).toBe("5");
  });

  it("refuses a target with a prefix length, and says what to write", async () => {
    const { failure } = await serving((_, response) => response.end('[{ "targets": ["10.0.0.7/24:7337"] }]'));
    const message = expect.stringMatching(/"10.0.0.7\/24:7337" is not an endpoint.*prefix length.*write host:port/);
    expect(await failure()).toMatchObject({ code: "INVALID_RESPONSE", message });
  });

  it.each([
    ["[]", 0],
    ["null\n", 0],
    // Prometheus decodes a group with Go's encoding/json: both fields are optional, and their case does not count.
    ['[{"labels":{"zone":"a"}},{}]', 0],
    ['[{"Targets":["10.0.0.7:7337"],"Labels":null}]', 1],
    [`\uFEFF${ONE}\r\n`, 1],
    [Buffer.from(`\uFEFF${ONE}`, "utf16le"), 1],
  ])("reads a body as servers and editors write it (case %#)", async (body, count) => {
    expect(await (await serving((_, response) => response.end(body))).listed()).toHaveLength(count);
  });

  it.each([
    "",
    "<html>Please sign in</html>",
    '{"error":"no backend"}',
    '"10.0.0.7:7337"',
    '[{"Address":"10.0.0.7"}]',
    '[{"targets":"a:1"}]',
    '[{"labels":{},"hosts":["a:1"]}]',
    '[{"targets":["a:1"]},null]',
  ])("does not take the body %j for an empty listing", async (body) => {
    const { failure } = await serving((_, response) => response.end(body));
    expect(await failure()).toMatchObject({ code: "INVALID_RESPONSE" });
  });
});

it.each([
  [204, "INVALID_RESPONSE", true],
  [304, "MISCONFIGURED", false],
  [400, "MISCONFIGURED", false],
  [401, "UNAUTHENTICATED", false],
  [403, "FORBIDDEN", false],
  [404, "MISCONFIGURED", true],
  [429, "UNAVAILABLE", true],
  [502, "UNAVAILABLE", true],
])("status %i is %s, and the error has no secret that the server repeats", async (status, code, retryable) => {
  const { failure } = await serving(
    ({ headers, url }, response) =>
      response.writeHead(status).end(`${url} ${headers["x-token"]} ${headers["x-second"]} ${headers.authorization}`),
    { headers: { "X-Token": "Bearer sesame", "X-Second": "sesame-0815-more" } },
    "/nodes?api_key=sesame-0815",
  );
  const error = await failure();
  expect(error).toMatchObject({ code, retryable, message: expect.stringContaining(`status ${status}`) });
  expect(error.message).not.toMatch(/sesame|0815|-more|dXNlcjpw/);
});

it("a second address with the same id is reported", async () => {
  const instances = [7, 8, 7].map((last) => ({ host: `10.0.0.${last}`, port: 1, id: "orders" }));
  const { discovery } = await serving((_, response) => response.end(JSON.stringify(instances)));
  const problems: string[] = [];
  expect(await discovery.lookup({ report: ({ message }) => problems.push(message) })).toEqual([instances[0]]);
  expect(problems).toEqual([expect.stringContaining("10.0.0.8:1 has the id orders of 10.0.0.7:1")]);
});

it("an unchanged listing is not sent again, except once a minute", async () => {
  let body = ONE;
  const { listed, requests, time } = await serving(({ headers }, response) => {
    response.writeHead(headers["if-none-match"] === 'W/"1"' ? 304 : 200, { etag: 'W/"1"' }).end(body);
  });
  expect(await listed()).toEqual(["10.0.0.7:7337"]);
  body = '["10.0.0.8:7337"]';
  expect(await listed()).toEqual(["10.0.0.7:7337"]);
  time.aheadMs = 60_000;
  expect(await listed()).toEqual(["10.0.0.8:7337"]);
  expect(requests.map(({ headers }) => headers["if-none-match"])).toEqual([undefined, 'W/"1"', undefined]);
});

it("a removed instance does not return when the server says that the new listing is unchanged", async () => {
  let [etag, body] = ['"1"', '["10.0.0.7:7337", "10.0.0.8:7337"]'];
  const { listed, requests } = await serving(({ headers }, response) => {
    response.writeHead(headers["if-none-match"] === etag ? 304 : 200, { etag }).end(body);
  });
  expect(await listed()).toHaveLength(2);
  [etag, body] = ['"2"', ONE];
  expect([await listed(), await listed()]).toEqual([["10.0.0.7:7337"], ["10.0.0.7:7337"]]);
  expect(requests.map(({ headers }) => headers["if-none-match"])).toEqual([undefined, '"1"', '"2"']);
});

it("a body that could not be read is no listing when the server says that it is unchanged", async () => {
  const { failure } = await serving(({ headers }, response) => {
    response.writeHead(headers["if-none-match"] ? 304 : 200, { etag: '"1"' }).end("[");
  });
  expect([(await failure()).code, (await failure()).code]).toEqual(["INVALID_RESPONSE", "INVALID_RESPONSE"]);
});

it("no request is sent for the time of Retry-After", async () => {
  const { failure, listed, requests, time } = await serving((_, response) => {
    if (requests.length === 1) response.writeHead(429, { "retry-after": "200" });
    response.end(ONE);
  });
  expect([(await failure()).code, (await failure()).code, requests.length]).toEqual(["UNAVAILABLE", "UNAVAILABLE", 1]);
  time.aheadMs = 200_000;
  expect(await listed()).toHaveLength(1);
});

it.each<[string, object, (response: ServerResponse) => void]>([
  ["is cut", {}, (response) => response.write("slow", () => response.destroy())],
  ["is not the gzip that it claims to be", { "content-encoding": "gzip" }, (response) => response.end("slow down")],
  ["never ends", {}, (response) => response.write("slow")],
])("the status and Retry-After of an error count if its body %s", async (_, headers, send) => {
  const { failure, requests } = await serving(
    (_, response) => send(response.writeHead(429, { ...headers, "retry-after": "200" })),
    { timeoutMs: 3_000 },
  );
  expect(await failure()).toMatchObject({ code: "UNAVAILABLE", message: expect.stringContaining("status 429") });
  expect([(await failure()).code, requests.length]).toEqual(["UNAVAILABLE", 1]);
});

it("an @ in the path is sent as it is", async () => {
  const { listed, requests } = await serving((_, response) => response.end(ONE), {}, "/nodes@main/targets.json");
  expect([await listed(), requests[0]?.url]).toEqual([["10.0.0.7:7337"], "/nodes@main/targets.json"]);
});

it.each([
  ["https://cdn.example/nodes@main/targets.json", "http(cdn.example/nodes@main/targets.json)"],
  ["http://user:12/sesame@registry", "http(…@registry)"],
])("the name for %s is %s, without what can be a password", (url, name) => {
  expect(httpDiscovery({ url }).name).toBe(name);
});

describe("pages and redirects", () => {
  it("are followed with the credentials, also past an empty page", async () => {
    const { listed, requests } = await serving(({ url }, response) => {
      if (url === "/nodes") response.writeHead(308, { location: "/v2" }).end();
      else if (url === "/v2") response.writeHead(200, { link: '</v2?page=2>; rel="next"' }).end(ONE);
      else if (url === "/v2?page=2")
        response.writeHead(200, { link: '</v2>; rel="prev", <?page=3>; rel=next' }).end("[]");
      else response.writeHead(200, { link: '</v2?page=2>; rel="prev"' }).end('["10.0.0.8:7337"]');
    });
    expect(await listed()).toEqual(["10.0.0.7:7337", "10.0.0.8:7337"]);
    const basic = `Basic ${btoa("user:p@ss%word")}`;
    expect(requests.map(({ headers }) => headers.authorization)).toEqual([basic, basic, basic, basic]);
  });

  it("are not followed to another origin", async () => {
    const other = await serving((_, response) => response.end(ONE));
    await other.listed();
    const location = `http://${other.requests[0]?.headers.host}/nodes`;
    const { failure } = await serving((_, response) => response.writeHead(302, { location }).end());
    expect([(await failure()).code, other.requests.length]).toEqual(["MISCONFIGURED", 1]);
  });

  it("end in an error if they go in a circle", async () => {
    const { failure } = await serving((_, response) => response.writeHead(200, { link: "<>; rel=next" }).end(ONE));
    expect((await failure()).message).toContain("more than 100 pages");
  });
});

describe("the size of a listing", () => {
  const gzipped = (body: string): RequestListener => {
    return (_, response) => response.writeHead(200, { "content-encoding": "gzip" }).end(gzipSync(body));
  };

  it("can be 50,000 targets in one group", async () => {
    const targets = Array.from({ length: 50_000 }, (_, at) => `10.0.${at >> 8}.${at & 255}:7337`);
    expect(await (await serving(gzipped(JSON.stringify([{ targets }])))).listed()).toHaveLength(50_000);
  });

  const endless: RequestListener = (_, response) => {
    const write = () => response.write(" ".repeat(100_000));
    response.on("drain", write);
    write();
  };

  it.each([
    ["after decompression", gzipped(" ".repeat(20_000_000))],
    ["if the response has no end", endless],
  ])("is limited %s", async (_, respond) => {
    expect((await (await serving(respond)).failure()).message).toContain("larger than maxBytes (16777216)");
  });
});

it.each<[Partial<HttpDiscoveryOptions>, string, string]>([
  [{ parse: (body) => JSON.parse(body).servers }, "INVALID_RESPONSE", "the function parse gave no list"],
  [{ parse: (body) => body }, "INVALID_RESPONSE", "the function parse gave no list"],
  [{ parse: () => new Promise(() => {}), timeoutMs: 200 }, "TIMED_OUT", "200 ms"],
  [{ headers: () => Promise.reject(new Error("no token")) }, "UNAVAILABLE", "the function headers failed: no token"],
  [{ headers: (() => {}) as never }, "MISCONFIGURED", "must return an object"],
  [{ headers: { "x-token": undefined as never } }, "MISCONFIGURED", "headers.x-token must be a string"],
  [{ headers: { "x-token": "a\r\nx-admin: 1" } }, "MISCONFIGURED", "Correct headers"],
])("a function or a header that is wrong is named (case %#)", async (options, code, message) => {
  const { failure } = await serving((_, response) => response.end(ONE), options);
  expect(await failure()).toMatchObject({ code, message: expect.stringContaining(message) });
});

it("a Unix socket replaces the host", async ({ skip }) => {
  skip(process.platform === "win32", "needs Unix for sockets in files");
  const socketPath = join(tmpdir(), `rollcall-http-${process.pid}.sock`);
  expect(await (await serving((_, response) => response.end(ONE), { socketPath })).listed()).toHaveLength(1);
});

it.each<[object, string]>([
  [{}, "url must be"],
  [{ url: "registry:8080/nodes" }, "url must be"],
  [{ url: "http://user:12/sesame@registry/nodes" }, "percent-encoded"],
  [{ url: "http://registry", tls: {} }, "tls must be left out"],
  [{ url: "https://registry", tls: { cA: "" } }, "cA"],
  [{ url: "http://registry", pollMS: 1 }, "pollMs"],
])("the options %j are refused", (options, message) => {
  const refusal = { code: "INVALID_OPTION", message: expect.stringContaining(message) };
  expect(() => httpDiscovery(options as HttpDiscoveryOptions)).toThrow(expect.objectContaining(refusal));
  expect(() => httpDiscovery(options as HttpDiscoveryOptions)).not.toThrow("sesame");
});

it("the list can be under instances, as in a file", async () => {
  const { listed } = await serving((_, response) => response.end(`{ "instances": ${ONE} }`));
  expect(await listed()).toEqual(["10.0.0.7:7337"]);
});

it("the limit of entries counts all pages together, and grows with maxBytes", async () => {
  const respond: RequestListener = ({ url }, response) => {
    if (url === "/nodes") response.setHeader("link", "</more>; rel=next");
    response.end(JSON.stringify(Array(50_001).fill("10.0.0.7:1")));
  };
  expect((await (await serving(respond)).failure()).message).toContain("more than 100000 entries");
  expect(await (await serving(respond, { maxBytes: 2 ** 25 })).listed()).toEqual(["10.0.0.7:1"]);
});

describe("a list that has not changed", () => {
  it("is not parsed again until one of its pages changes", async () => {
    let more = '["10.0.0.8:1"]';
    const { listed } = await serving(({ url }, response) => {
      if (url === "/nodes") response.setHeader("link", "</more>; rel=next");
      response.end(url === "/nodes" ? ONE : more);
    });
    using parse = vi.spyOn(JSON, "parse");
    expect(await listed()).toEqual(await listed());
    expect(parse.mock.calls.filter(([text]) => text === ONE)).toHaveLength(1);
    more = '["10.0.0.9:1"]';
    expect(await listed()).toEqual(["10.0.0.7:7337", "10.0.0.9:1"]);
  });

  it("has its problems reported to each caller", async () => {
    const { discovery } = await serving((_, response) => response.end('[{"host":"a","port":1,"redy":false},"b"]'));
    for (const report of [vi.fn(), vi.fn()]) {
      await discovery.lookup({ report });
      expect(report).toHaveBeenCalledTimes(2);
    }
  });

  it("is still passed to the function parse, whose result can change", async () => {
    let port = 0;
    const { listed } = await serving((_, response) => response.end(ONE), { parse: () => [`a:${++port}`] });
    expect([await listed(), await listed()]).toEqual([["a:1"], ["a:2"]]);
  });
});
