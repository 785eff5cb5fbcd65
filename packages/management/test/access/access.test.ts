import { ClusterSystem } from "@rollcall/cluster";
import { type ManagementOptions, managementHandler } from "@rollcall/management";
import { afterAll, beforeAll, describe, expect, it, vi } from "vitest";
import { ask, type Question, TOKEN, WITH_TOKEN } from "../support/ask.js";

let system: ClusterSystem;
beforeAll(async () => {
  system = await ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
  });
  await system.cluster.joined();
});
afterAll(() => system.shutdown());

const LOCAL = { token: TOKEN, requireToken: false };

const statusOf = async (path: string, question?: Question, options: ManagementOptions = LOCAL) =>
  (await ask(managementHandler(system, options), path, question)).status;

describe("a mounted handler with its default options", () => {
  it.each(["/members", "/explain", "/nodes", "/events", "/metrics"])("gives %s only for a token", async (path) => {
    expect([await statusOf(path, {}, {}), await statusOf(path, {}, { token: TOKEN })]).toEqual([401, 401]);
  });

  it("gives reports for the token, and health to all", async () => {
    expect(await statusOf("/members", { headers: WITH_TOKEN }, { token: TOKEN })).toBe(200);
    expect([await statusOf("/ready", {}, {}), await statusOf("/live", {}, {})]).toEqual([200, 200]);
  });
});

describe("with requireToken: false, requests without a token", () => {
  it.each(["127.0.0.1", "127.8.9.10", "::1", "::ffff:127.0.0.1"])("from %s may read", async (address) => {
    expect(await statusOf("/members", { address })).toBe(200);
  });

  it.each(["localhost", "LOCALHOST:80", "127.0.0.1:7733", "[::1]:7733"])("for the host %s may read", async (host) => {
    expect(await statusOf("/members", { host })).toBe(200);
  });

  it.each<[string, Question]>([
    ["from another machine", { address: "10.0.0.7" }],
    ["from another machine, as an IPv4-mapped address", { address: "::ffff:10.0.0.7" }],
    ["from an address that only begins like this machine's", { address: "127.0.0.1.example.org" }],
    ["for the name of a web site that resolves to this machine", { host: "rebound.example.org:7733" }],
    ["for a name that begins like this machine's", { host: "localhost.example.org" }],
    ["for a subdomain that looks like an address", { host: "127.0.0.1.example.org" }],
    ["with a Host header that differs from the address", { headers: { host: "rebound.example.org" } }],
    ["through a proxy that names the client", { headers: { "x-forwarded-for": "127.0.0.1" } }],
    ["through a proxy that names the host", { headers: { "X-Forwarded-Host": "localhost" } }],
    ["through a proxy with the standard header", { headers: { forwarded: "for=127.0.0.1;host=localhost" } }],
    ["through a proxy that only names itself", { headers: { via: "1.1 proxy" } }],
    ["through nginx with a usual configuration", { headers: { "x-real-ip": "127.0.0.1" } }],
    ["caused by the page of another site", { headers: { "sec-fetch-site": "cross-site" } }],
    ["caused by the page of another port", { headers: { "sec-fetch-site": "same-site" } }],
  ])("%s may not read", async (_, question) => {
    for (const path of ["/members", "/explain", "/nodes", "/events", "/metrics"])
      expect(await statusOf(path, question), path).toBe(401);
    expect(await statusOf("/members", { ...question, headers: { ...question.headers, ...WITH_TOKEN } })).toBe(200);
  });

  it("may not read if the address of the client is unknown", async () => {
    const response = await managementHandler(system, LOCAL)(new Request("http://localhost/members"));
    expect(response.status).toBe(401);
  });

  it("may ask for health and the page from anywhere", async () => {
    const stranger = { address: "203.0.113.9", host: "shop.example.org", headers: { accept: "text/html" } };
    for (const path of ["/live", "/ready", "/"]) expect(await statusOf(path, stranger), path).toBe(200);
  });

  it.each(["/leave", "/down"])("may not POST %s, not even from this machine", async (path) => {
    const question = { method: "POST", body: { node: system.cluster.self.address } };
    expect(await statusOf(path, question)).toBe(401);
    // What a form of another site can send.
    const form = { "content-type": "text/plain", origin: "https://example.org", "sec-fetch-site": "cross-site" };
    expect(await statusOf(path, { ...question, headers: form })).toBe(401);
    expect(system.cluster.situation.code).toBe("UP");
  });
});

describe("a token", () => {
  it.each([
    ["shorter", TOKEN.slice(0, -1)],
    ["longer", `${TOKEN}x`],
    ["of the same length", TOKEN.replace("0", "1")],
    ["in other letters", TOKEN.toUpperCase()],
    ["empty", ""],
    ["twice", `${TOKEN}, Bearer ${TOKEN}`],
  ])("that is wrong is refused: %s", async (_, token) => {
    expect(await statusOf("/members", { address: "10.0.0.7", headers: { authorization: `Bearer ${token}` } })).toBe(
      401,
    );
  });

  it("is refused with another scheme, and in the address", async () => {
    const address = "10.0.0.7";
    expect(await statusOf("/members", { address, headers: { authorization: TOKEN } })).toBe(401);
    expect(await statusOf("/members", { address, headers: { authorization: `Basic ${btoa(`:${TOKEN}`)}` } })).toBe(401);
    expect(await statusOf(`/members?token=${TOKEN}`, { address })).toBe(401);
  });

  it("can change while the handler runs", async () => {
    let token = TOKEN;
    const options = { token: async () => token };
    const question = { address: "10.0.0.7", headers: WITH_TOKEN };
    expect(await statusOf("/members", question, options)).toBe(200);
    token = "another-token-of-good-length";
    expect(await statusOf("/members", question, options)).toBe(401);
  });

  it("that its function cannot provide lets no client in", async () => {
    const question = { address: "10.0.0.7", headers: { authorization: "Bearer undefined" } };
    expect(await statusOf("/members", question, { token: () => undefined })).toBe(401);
    const failing = () => {
      throw new Error("the vault is sealed");
    };
    const { report, status } = await ask(managementHandler(system, { token: failing }), "/members", question);
    expect(status).toBe(500);
    expect(JSON.stringify(report)).not.toContain("vault");
    expect(await statusOf("/ready", question, { token: failing })).toBe(200);
  });

  it("that is a placeholder is refused, and opens nothing if a function returns it", async () => {
    const token = `\${ROLLCALL_TOKEN}`;
    for (const options of [{ token }, { readToken: token }])
      expect(() => managementHandler(system, options)).toThrow("is a placeholder that was not expanded");
    const question = { headers: { authorization: `Bearer ${token}` } };
    expect(await statusOf("/members", question, { token: () => token })).toBe(401);
  });

  it("is that of ROLLCALL_TOKEN by default, also with the line end of a file", async () => {
    vi.stubEnv("ROLLCALL_TOKEN", `${TOKEN}\n`);
    expect(await statusOf("/members", { address: "10.0.0.7", headers: WITH_TOKEN }, {})).toBe(200);
    vi.stubEnv("ROLLCALL_TOKEN", "");
    expect(await statusOf("/members", { address: "10.0.0.7", headers: { authorization: "Bearer " } }, {})).toBe(401);
  });

  it.each([
    ["option", { token: "short" }, ""],
    ["environment variable", {}, "short"],
  ])("that can be guessed is refused as an %s, without being shown", (_, options, variable) => {
    vi.stubEnv("ROLLCALL_TOKEN", variable);
    expect(() => managementHandler(system, options)).toThrow(/at least 16 characters/);
    expect(() => managementHandler(system, options)).not.toThrow(/short/);
  });
});

describe("an answer that refuses a request", () => {
  it("says what to send, and names no node", async () => {
    const { headers, report, text } = await ask(managementHandler(system, LOCAL), "/members", { address: "10.0.0.7" });
    expect(report.error).toEqual({ code: "UNAUTHORIZED", message: expect.stringContaining("Authorization: Bearer") });
    expect(headers.get("www-authenticate")).toMatch(/^Bearer/);
    expect(text).not.toContain(system.cluster.self.address);
  });
});
