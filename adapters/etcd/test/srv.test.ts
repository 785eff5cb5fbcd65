import { Resolver } from "node:dns/promises";
import { expect, it, onTestFinished, vi } from "vitest";
import { serversOf } from "../src/connect.js";
import { checkOptions } from "../src/options.js";

const SECURE = "_etcd-client-ssl._tcp.shop.test";
const PLAIN = "_etcd-client._tcp.shop.test";
/** By name, the hosts of its records or the code of its error. */
type Zone = Readonly<Record<string, string[] | string>>;

function resolveWith(resolve: Resolver["resolveSrv"]): void {
  const spy = vi.spyOn(Resolver.prototype, "resolveSrv").mockImplementation(resolve);
  onTestFinished(() => spy.mockRestore());
}

function serversIn(zone: Zone, options: object) {
  resolveWith(async (record) => {
    const found = zone[record] ?? "ENOTFOUND";
    if (typeof found === "string") throw Object.assign(new Error(found), { code: found });
    return found.map((name) => ({ name, port: 2379, priority: 0, weight: 0 }));
  });
  return serversOf("etcd(orders)", checkOptions({ service: "orders", srv: "shop.test", ...options }));
}

it.each<[Zone, object, string[]]>([
  [{ [SECURE]: ["a", "b"], [PLAIN]: ["c"] }, {}, ["https://a:2379", "https://b:2379"]],
  [{ [PLAIN]: ["c"] }, {}, ["http://c:2379"]],
  [{ [SECURE]: "ENODATA", [PLAIN]: ["c"] }, {}, ["http://c:2379"]],
  [{ [SECURE]: [".", ""], [PLAIN]: ["c"] }, {}, ["http://c:2379"]],
  [{ [SECURE]: ["a"], "_etcd-client-ssl-eu._tcp.shop.test": ["e"] }, { srvName: "eu" }, ["https://e:2379"]],
])("the SRV records %j with the options %j name the servers %j", async (zone, options, servers) => {
  expect(await serversIn(zone, options)).toEqual(servers);
});

it.each<[Zone, object, string]>([
  [{}, {}, `no SRV records for ${SECURE} and ${PLAIN}. Check the option srv`],
  [{ [PLAIN]: ["c"] }, { tls: {} }, `no SRV records for ${SECURE}. `],
  [{ [SECURE]: "ESERVFAIL", [PLAIN]: ["c"] }, {}, `${SECURE} (ESERVFAIL)`],
])("the SRV records %j with the options %j name no server, not even one without TLS", async (zone, options, part) => {
  const message = expect.stringContaining(part);
  await expect(serversIn(zone, options)).rejects.toMatchObject({
    code: "UNAVAILABLE",
    adapter: "etcd(orders)",
    message,
  });
});

it("an abort cancels the query for SRV records", async () => {
  const query = Promise.withResolvers<never>();
  resolveWith(() => query.promise);
  using _ = vi.spyOn(Resolver.prototype, "cancel").mockImplementation(() => query.reject({ code: "ECANCELLED" }));
  const abort = new AbortController();
  const asking = serversOf("etcd(orders)", checkOptions({ service: "orders", srv: "shop.test" }), abort.signal);
  abort.abort(new Error("no longer wanted"));
  await expect(asking).rejects.toBe(abort.signal.reason);
});
