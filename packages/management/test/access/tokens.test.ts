import { quietLogger } from "@rollcall/cluster";
import { managementHandler, type RoutesReport } from "@rollcall/management";
import { expect, it, onTestFinished, vi } from "vitest";
import { TOKEN } from "../support/ask.js";
import { ManagedCluster } from "../support/world.js";

const READ_TOKEN = "0123456789abcdef-reads";
const PROXY_LOGIN = { authorization: `Basic ${btoa("ops:hush")}` };

it("the read token reads reports, but no values, and is refused by each route that is not a GET", async () => {
  vi.stubEnv("ROLLCALL_READ_TOKEN", READ_TOKEN);
  onTestFinished(() => void vi.unstubAllEnvs());
  await using world = new ManagedCluster();
  const [a] = await world.form(2);
  world.manage([a], { requireToken: true });
  const headers = { authorization: `Bearer ${READ_TOKEN}` };
  for (const path of ["/metrics", "/nodes", "/keys"]) expect((await world.ask(a, path, { headers })).status).toBe(200);
  const { routes }: RoutesReport = (await world.ask(a, "/")).report;
  const values = { method: "GET", path: "/entity?type=a&key=b&values=true" };
  for (const { method, path } of [values, ...routes.filter(({ method }) => method !== "GET")]) {
    const { report, status } = await world.ask(a, path, { method, headers });
    expect([path, status, report.error.code]).toEqual([path, 403, "READ_ONLY"]);
  }
});

it.each([
  [{ token: "/run/secrets/rollcall-token" }, "token is the path of a file"],
  [{ readToken: "/run/secrets/rollcall-token" }, "readToken is the path of a file"],
  [{ token: TOKEN, readToken: `${TOKEN}\n` }, "readToken is the same as token"],
])("the options %j are refused", async (options, why) => {
  await using world = new ManagedCluster();
  const a = await world.start();
  expect(() => managementHandler(a, options)).toThrow(why);
});

it("each of many requests for a change is a warning of the node, with the client that a proxy names", async () => {
  await using world = new ManagedCluster();
  const warn = vi.fn();
  const a = await world.start({
    configure: (settings) => void Object.assign(settings, { logger: { ...quietLogger, warn } }),
  });
  world.manage([a]);
  const headers = { ...PROXY_LOGIN, "x-rollcall-token": TOKEN, "x-forwarded-for": "10.1.2.3" };
  const keys = Array.from({ length: 50 }, (_, key) => String(key));
  for (const key of keys) await world.ask(a, "/entity/erase", { method: "POST", headers, body: { type: "cart", key } });
  const line = {
    route: "/entity/erase",
    failure: "UNKNOWN_TYPE",
    client: "127.0.0.1",
    forwardedFor: "10.1.2.3",
    user: "ops",
  };
  expect(warn.mock.calls.map(([details]) => details)).toMatchObject(keys.map((key) => ({ ...line, key })));
});
