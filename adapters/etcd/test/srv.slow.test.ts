import { createSocket } from "node:dgram";
import dns from "node:dns";
import { once } from "node:events";
import { expect, it, onTestFinished } from "vitest";
import { etcdDiscovery } from "../src/index.js";

// c-ares limits the timeout of a query to 5 s, unless it is given another maximum (ARES_OPT_MAXTIMEOUTMS).
it("the query for SRV records waits for timeoutMs, also beyond 5 s", { timeout: 30_000 }, async () => {
  const silent = createSocket("udp4");
  await once(silent.bind(0, "127.0.0.1"), "listening");
  const servers = dns.getServers();
  onTestFinished(() => {
    dns.setServers(servers);
    silent.close();
  });
  dns.setServers([`127.0.0.1:${silent.address().port}`]);
  await using discovery = etcdDiscovery({ service: "orders", srv: "shop.test", timeoutMs: 7_000 });
  const began = performance.now();
  await expect(discovery.lookup()).rejects.toThrow("ETIMEOUT");
  expect(performance.now() - began).toBeGreaterThan(6_900);
});
