import { once } from "node:events";
import { createServer } from "node:http";
import { consulDiscovery } from "@rollcall/consul";
import { announceServer, type Balancer } from "@rollcall/core/traffic";
import { expect, it, onTestFinished, vi } from "vitest";
import { consul } from "../adapters/consul/program.ts";
import { ConsulServer } from "../harness/servers/consul.ts";
import type { Program } from "../harness/servers/find-program.ts";
import { exampleModule } from "./support/example-module.ts";

async function startSite(variable: string) {
  const registry = await ConsulServer.start(consul as Program);
  onTestFinished(() => registry[Symbol.asyncDispose]());
  vi.stubEnv(variable, registry.url);
  const server = createServer().listen(0, "127.0.0.1");
  await once(server, "listening");
  const announced = await announceServer(server, consulDiscovery({ service: "orders", url: registry.url }), {
    drainMs: 0,
  });
  onTestFinished(announced.stop);
  return announced;
}

it.skipIf(!consul)("the guide's second site gets calls only while the first one has no ready server", async () => {
  const [first, second] = await Promise.all([startSite("CONSUL_HTTP_ADDR"), startSite("SECOND_CONSUL")]);
  const { orders }: { orders: Balancer } = await import(exampleModule("discovery/without-a-cluster", "// sites.ts"));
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
