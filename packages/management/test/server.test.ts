import { ClusterSystem } from "@rollcall/cluster";
import { MANAGEMENT_PORT, managementServer } from "@rollcall/management";
import { describe, expect, it, onTestFinished, vi } from "vitest";
import { TOKEN, WITH_TOKEN } from "./support/ask.js";

async function startNode(): Promise<ClusterSystem> {
  const system = await ClusterSystem.start("orders", (settings) => {
    settings.node.port = 0;
    settings.leadership.minimumMembers = 1;
  });
  onTestFinished(() => system.shutdown());
  await system.cluster.joined();
  return system;
}

describe("managementServer", () => {
  it("listens on this machine alone, and ends with the system", async () => {
    const system = await startNode();
    const server = await managementServer(system, { port: 0 });
    expect(server.url).toMatch(/^http:\/\/127\.0\.0\.1:\d+$/);
    expect((await fetch(`${server.url}/ready`)).status).toBe(200);
    await system.shutdown();
    await server.close();
    await expect(fetch(`${server.url}/live`)).rejects.toThrow();
  });

  it("closes while clients receive events, and answers the request that let the node leave", async () => {
    const system = await startNode();
    await using server = await managementServer(system, { port: 0, token: TOKEN });
    const events = await fetch(`${server.url}/events`, { headers: WITH_TOKEN });
    const left = await fetch(`${server.url}/leave`, { method: "POST", headers: WITH_TOKEN });
    expect([left.status, await left.json()]).toEqual([202, { node: String(system.cluster.self) }]);
    expect(await events.text()).toMatch(/event: terminated\ndata: .*"reason":"left"\}\n\n$/);
    await system.terminated;
  });

  it.each([
    ["the option token", { token: TOKEN }, {}],
    ["the option readToken", { readToken: TOKEN }, {}],
    ["a function that returns the token", { token: () => TOKEN }, {}],
    ["ROLLCALL_TOKEN", {}, { ROLLCALL_TOKEN: TOKEN }],
    ["ROLLCALL_READ_TOKEN", {}, { ROLLCALL_READ_TOKEN: TOKEN }],
  ])("with %s, requires the token on this machine too, but not of probes", async (_, options, env) => {
    for (const [name, value] of Object.entries<string>(env)) vi.stubEnv(name, value);
    onTestFinished(() => void vi.unstubAllEnvs());
    await using server = await managementServer(await startNode(), { port: 0, ...options });
    const statusOf = async (path: string, headers = {}) => (await fetch(server.url + path, { headers })).status;
    for (const path of ["/explain", "/members", "/metrics", "/targets"])
      expect([path, await statusOf(path), await statusOf(path, WITH_TOKEN)]).toEqual([path, 401, 200]);
    expect([await statusOf("/live"), await statusOf("/ready")]).toEqual([200, 200]);
    expect(await (await fetch(`${server.url}/metrics`)).text()).toMatch(/Bearer.*own machine.*ROLLCALL_READ_TOKEN/);
  });

  it.each([
    ["without any token", {}],
    ["with requireToken: false", { token: TOKEN, requireToken: false }],
  ])("%s, gives its reports to programs on this machine", async (_, options) => {
    await using server = await managementServer(await startNode(), { port: 0, ...options });
    expect((await fetch(`${server.url}/members`)).status).toBe(200);
  });

  it("says what to do if its port is in use", async () => {
    const system = await startNode();
    await using first = await managementServer(system, { port: 0 });
    const second = managementServer(system, { port: Number(new URL(first.url).port) });
    await expect(second).rejects.toMatchObject({
      code: "BIND_FAILED",
      message: expect.stringContaining("option port"),
    });
  });

  it("rejects invalid and unknown options, and names them", async () => {
    const system = await startNode();
    await expect(managementServer(system, { port: 70_000 })).rejects.toMatchObject({ code: "BIND_FAILED" });
    const unknown = managementServer(system, { port: 0, tokens: TOKEN } as object);
    await expect(unknown).rejects.toMatchObject({
      code: "INVALID_SETTING",
      message: expect.stringMatching(/mean token\?/),
    });
  });

  it("has a default port that no system takes by itself", () => {
    expect(MANAGEMENT_PORT).toBeLessThan(32_768);
  });
});
