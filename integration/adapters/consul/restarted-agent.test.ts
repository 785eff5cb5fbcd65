import { setTimeout as pause } from "node:timers/promises";
import { faultProxy } from "@rollcall/conformance";
import { consulDiscovery } from "@rollcall/consul";
import { expect, it } from "vitest";
import { healthOf } from "../../../adapters/consul/src/health-entry.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { ConsulClient } from "./consul-client.ts";
import { consul } from "./program.ts";

const ttlMs = 5_000;

it.skipIf(!consul)("a check that an agent has restored without a result does not count as failed", async () => {
  await using server = await ConsulServer.start(consul as Program, { remembers: true });
  await using door = await faultProxy({ port: server.port });
  const url = `http://127.0.0.1:${door.port}`;
  await using discovery = consulDiscovery({ service: "orders", url, ttlMs, checkIntervalMs: 500 });
  await discovery.announce({ host: "127.0.0.1", port: 7001 }, { report() {} });
  await server.process.kill();
  door.refuse();
  // The agent drops the last result of a check when that is older than its TTL.
  await pause(ttlMs);
  await server.process.start();
  // The agent's own view, because the TTL can expire again before the catalog shows the check.
  const Checks = Object.values(Object(await new ConsulClient(server.url).ask("GET", "agent/checks")));
  await door.open();
  expect([Checks, healthOf({ Checks })]).toMatchObject([[{ Status: "critical" }], "expired"]);
});
