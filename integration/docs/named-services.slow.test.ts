import { readFileSync, writeFileSync } from "node:fs";
import { dirname, join } from "node:path";
import { register } from "@prometheus-io/client";
import { getGlobalDispatcher, setGlobalDispatcher } from "undici";
import { assert, describe, expect, it, onTestFinished, vi } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { consul } from "../adapters/consul/program.ts";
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
    const client = startProgram(readmeModule("undiciInterceptor(", "readme-client.ts"), { env });
    expect([await client.exited, client.stdout]).toEqual([{ code: 0, signal: null }, "shipped\n"]);
    expect(await server.kill("SIGTERM")).toEqual({ code: 0, signal: null });
  });

  it("the guide's metrics count the calls of each instance", async () => {
    const { env, port } = await begin();
    vi.stubEnv("CONSUL_HTTP_ADDR", env.CONSUL_HTTP_ADDR);
    const before = getGlobalDispatcher();
    onTestFinished(() => setGlobalDispatcher(before));
    const { getOrder, orders } = await import(exampleModule(GUIDE, "// services.ts"));
    using _ = orders;
    await import(exampleModule(GUIDE, "// metrics.ts"));
    for (const id of [1, 2]) {
      await (await getOrder(id)).text();
      expect(await register.metrics()).toContain(`orders_calls_total{address="127.0.0.1:${port}"} ${id}\n`);
    }
  });
});
