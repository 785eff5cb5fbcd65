import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer } from "node:http";
import { consulDiscovery } from "@rollcall/consul";
import { announceServer, type Balancer } from "@rollcall/core/traffic";
import { expect, it, onTestFinished, vi } from "vitest";
import { consul } from "../adapters/consul/program.ts";
import { ConsulServer } from "../harness/servers/consul.ts";
import type { Program } from "../harness/servers/find-program.ts";
import { exampleModule } from "./support/example-module.ts";

async function startSite() {
  const registry = await ConsulServer.start(consul as Program);
  onTestFinished(() => registry[Symbol.asyncDispose]());
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const announced = await announceServer(server, consulDiscovery({ service: "orders", url: registry.url }), {
    drainMs: 0,
  });
  onTestFinished(announced.stop);
  return { announced, url: registry.url };
}

it.skipIf(!consul)("the guide's second site gets calls only while the first one has no ready server", async () => {
  const [here, there] = await Promise.all([startSite(), startSite()]);
  const [first, second] = [here.announced, there.announced];
  vi.stubEnv("CONSUL_HTTP_ADDR", here.url);
  const module = exampleModule("discovery/balancing", "// sites.ts");
  writeFileSync(module, readFileSync(module, "utf8").replace(/https:[^"]*/, there.url));
  const { orders }: { orders: Balancer } = await import(module);
  using _ = orders;
  const called = async () => [
    ...new Set(await Promise.all([1, 2, 3, 4].map(() => orders.call(async ({ port }) => port)))),
  ];
  await expect.poll(called).toEqual([first.instance.port]);
  await first.setReady(false);
  await expect.poll(called).toEqual([second.instance.port]);
  await first.setReady(true);
  await expect.poll(called).toEqual([first.instance.port]);
});
