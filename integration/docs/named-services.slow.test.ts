import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { register } from "@prometheus-io/client";
import type { Balancer } from "@rollcall/core/traffic";
import { getGlobalDispatcher } from "undici";
import { assert, describe, expect, it, onTestFinished, vi } from "vitest";
import { kubeconfigFile } from "../../adapters/kubernetes/test/support/kubeconfig-file.ts";
import { slice } from "../../adapters/kubernetes/test/support/objects.ts";
import { secureStandIn } from "../../adapters/kubernetes/test/support/secure-stand-in.ts";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { consul } from "../adapters/consul/program.ts";
import { temporaryFolder } from "../harness/cleanup.ts";
import { freePort } from "../harness/ports.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { ConsulServer } from "../harness/servers/consul.ts";
import { exampleModule } from "./support/example-module.ts";

const GUIDE = "discovery/without-a-cluster";

/** Writes an example of the README into a module. */
function readmeModule(marker: string, name: string, adapt = (code: string) => code): string {
  const example = examplesIn(readFileSync(join(REPOSITORY, "README.md"), "utf8")).find(({ code }) =>
    code.includes(marker),
  );
  const file = join(dirname(exampleModule(GUIDE, "// server.ts")), name);
  writeFileSync(file, adapt(String(example?.code)));
  return file;
}

describe.skipIf(!consul)("with the server of the README", () => {
  async function begin() {
    assert(consul);
    const registry = await ConsulServer.start(consul);
    onTestFinished(() => registry[Symbol.asyncDispose]());
    const [env, port] = [{ CONSUL_HTTP_ADDR: registry.url }, await freePort()];
    const onLoopback = (code: string) => code.replace("listen(8080)", `listen(${port}, "127.0.0.1")`);
    const server = startProgram(readmeModule("announceServer(", "readme-server.ts", onLoopback), { env });
    const listed = async () => await (await fetch(`${registry.url}/v1/health/service/orders?passing`)).json();
    await expect.poll(listed).toHaveLength(1);
    return { env, port, server };
  }

  it("its client gets a response by the name of the service, and both programs end", async () => {
    const { env, server } = await begin();
    const withEnd = (code: string) => `${code}\norders[Symbol.dispose]();`;
    const client = startProgram(readmeModule("undiciInterceptor(", "readme-client.ts", withEnd), { env });
    expect([await client.exited, client.stdout]).toEqual([{ code: 0, signal: null }, "shipped\n"]);
    expect(await server.kill("SIGTERM")).toEqual({ code: 0, signal: null });
  });

  it("its client still works after its module has run, and gives the names to no other fetch", async () => {
    const { env } = await begin();
    vi.stubEnv("CONSUL_HTTP_ADDR", env.CONSUL_HTTP_ADDR);
    const before = getGlobalDispatcher();
    const asModule = (code: string) => code.replace(/^console\.log.*/m, "export { dispatcher, orders };");
    const { dispatcher, orders } = await import(readmeModule("undiciInterceptor(", "readme-module.ts", asModule));
    using _ = orders;
    expect(await (await fetch("http://orders/orders/42", { dispatcher })).text()).toBe("shipped");
    expect(getGlobalDispatcher()).toBe(before);
  });

  it("the guide's metrics count the calls of each instance", async () => {
    const { env, port } = await begin();
    vi.stubEnv("CONSUL_HTTP_ADDR", env.CONSUL_HTTP_ADDR);
    const { dispatcher, orders } = await import(exampleModule(GUIDE, "// services.ts"));
    using _ = orders;
    const { getOrder } = await import(exampleModule(GUIDE, "// get-order.ts"));
    const { exportTotals } = await import(exampleModule("discovery/balancing", "// metrics.ts"));
    exportTotals("orders", orders);
    for (const id of [1, 2]) {
      expect(await getOrder(id, dispatcher)).toBe("shipped");
      expect(await register.metrics()).toContain(`orders_calls_total{address="127.0.0.1:${port}"} ${id}\n`);
    }
  });

  it("the client of the move reports a missing permission, calls both registries, and at last only the pod", async () => {
    const { env, port, server } = await begin();
    const { access, server: kubernetes } = await secureStandIn();
    onTestFinished(() => kubernetes[Symbol.asyncDispose]());
    const podPort = await freePort();
    const parts = { endpoints: [{ addresses: ["127.0.0.1"] }], ports: [{ port: podPort }] };
    kubernetes.store.put("shop/endpointslices", slice("orders", "orders-1", parts));
    kubernetes.tokens.set("token", "client");
    const folder = temporaryFolder("move", onTestFinished);
    vi.stubEnv("KUBECONFIG", await kubeconfigFile(folder, { ...access, token: "token", namespace: "shop" }));
    vi.stubEnv("CONSUL_HTTP_ADDR", env.CONSUL_HTTP_ADDR);
    using warn = vi.spyOn(process, "emitWarning").mockImplementation(() => {});
    const module = exampleModule("recipes/service-calls", "// move.ts");
    const startClient = async (name: string): Promise<Balancer> => (await import(`${module}?${name}`)).orders;
    const calledBy = async (client: Balancer) =>
      new Set(await Promise.all([1, 2, 3, 4].map(() => client.call(async (to) => to.port))));

    using refused = await startClient("refused");
    expect(await calledBy(refused)).toEqual(new Set([port]));
    await expect.poll(() => String(warn.mock.calls), { timeout: 10_000 }).toContain("endpointslices");

    kubernetes.permissions.set("client", new Set(["list endpointslices", "watch endpointslices"]));
    // The first client would ask again only after its backoff.
    using permitted = await startClient("permitted");
    await expect.poll(() => calledBy(permitted)).toEqual(new Set([port, podPort]));
    await server.kill("SIGTERM");
    await expect.poll(() => calledBy(permitted)).toEqual(new Set([podPort]));
  });
});
