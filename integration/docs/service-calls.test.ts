import { once } from "node:events";
import { readFileSync, writeFileSync } from "node:fs";
import { createServer, type IncomingHttpHeaders } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { inMemoryDiscovery } from "@rollcall/core";
import { balancer, undiciInterceptor } from "@rollcall/core/traffic";
import { transform } from "esbuild";
import { MockAgent } from "undici";
import { expect, it, onTestFinished, vi } from "vitest";
import { freePort } from "../harness/ports.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { exampleModule } from "./support/example-module.ts";

const [GUIDE, RECIPES] = ["discovery/without-a-cluster", "recipes/service-calls"];

const codeOf = (page: string, marker: string) => readFileSync(exampleModule(page, marker), "utf8");

/** Starts a server that responds with its name and the path. */
async function startService(name: string) {
  const received: IncomingHttpHeaders[] = [];
  const server = createServer((request, response) => {
    received.push(request.headers);
    request.resume().on("end", () => response.end(`${name} ${request.url}`));
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => server.close().closeAllConnections());
  const { port } = server.address() as AddressInfo;
  return { address: `127.0.0.1:${port}`, port, received };
}

/** Replaces Consul with a fixed address for each service. */
function withAddresses(code: string, addresses: Record<string, string>): string {
  const standIn = `import { inMemoryDiscovery } from "@rollcall/core";
    const consulDiscovery = ({ service }) => inMemoryDiscovery([${JSON.stringify(addresses)}[service]]);`;
  return code.replace(/^import \{ consulDiscovery .*/m, standIn);
}

/** Writes a module beside the guide's `get-order.ts`, where it finds the libraries. */
function write(name: string, code: string): string {
  const file = join(exampleModule(GUIDE, "// get-order.ts"), "..", `recipe-${name}`);
  writeFileSync(file, code);
  return file;
}

/** Runs a program that has the guide's `dispatcher` and `getOrder`, and returns what it has printed. */
async function runWithClient(name: string, orders: string, code: string, env: Record<string, string> = {}) {
  const services = withAddresses(codeOf(GUIDE, "// services.ts"), { orders });
  const source = `${services}\nimport { getOrder } from "./get-order.ts";\n${code}\norders[Symbol.dispose]();`;
  const tsconfigRaw = { compilerOptions: { experimentalDecorators: true } };
  const compiled = await transform(source, { loader: "ts", target: "node26", tsconfigRaw });
  const program = startProgram(write(`${name}.mjs`, compiled.code), { env });
  expect(await program.exited, program.stderr).toEqual({ code: 0, signal: null });
  return program.stdout.trim();
}

it("the guide's further line gives the names to a plain fetch and to axios", async () => {
  const { address } = await startService("orders");
  const code = `${codeOf(GUIDE, "setGlobalDispatcher(")}
    import axios from "axios";
    console.log(await (await fetch("http://orders/1")).text());
    console.log((await axios.get("http://orders/2", { adapter: "fetch" })).data);`;
  expect(await runWithClient("global", address, code)).toBe("orders /1\norders /2");
});

it("the canary gets only the requests whose header asks for its version", async () => {
  const [stable, canary] = [await startService("stable"), await startService("canary")];
  const code = withAddresses(codeOf(RECIPES, "// canary.ts"), {
    orders: stable.address,
    "orders-canary": canary.address,
  });
  const { dispatcher, ordersUrl, services } = await import(write("canary.ts", code));
  using _stable = services.orders;
  using _canary = services["orders-canary"];
  const responseTo = async (version?: string) =>
    await (await fetch(ordersUrl({ "x-version": version }), { dispatcher })).text();
  const responses = await Promise.all([undefined, "v2", "billing"].map(responseTo));
  expect(responses).toEqual(["stable /", "canary /", "stable /"]);
});

it("the gateway passes requests on to the services of its list, and to no other", async () => {
  const [orders, billing, admin] = await Promise.all([
    startService("orders"),
    startService("billing"),
    startService("admin"),
  ]);
  const addresses = { orders: orders.address, billing: billing.address, admin: admin.address };
  const code = withAddresses(codeOf(RECIPES, "// gateway.ts"), addresses);
  const { gateway } = await import(write("gateway.ts", code.replace('"0.0.0.0", port: 3000', '"127.0.0.1", port: 0')));
  onTestFinished(() => gateway.close());
  const request = (path: string, options?: RequestInit) => fetch(`${gateway.listeningOrigin}${path}`, options);
  expect(await (await request("/orders/42")).text()).toBe("orders /42");
  expect(await (await request("/billing/pay", { method: "POST", body: "7" })).text()).toBe("billing /pay");
  expect((await request("/admin/users")).status).toBe(404);
  await request(`/orders//${admin.address}/users`);
  expect(admin.received).toEqual([]);
});

it("the unit test of getOrder passes without a registry", async () => {
  const program = startProgram(write("unit.ts", codeOf(RECIPES, "// get-order.test.ts")), {
    flags: ["--test-reporter=tap"],
  });
  expect(await program.exited, program.stdout).toEqual({ code: 0, signal: null });
  expect(program.lines).toContain("# pass 1");
});

it("a MockAgent as the agent gets the requests to a service, with the address of the instance", async () => {
  const { getOrder } = await import(exampleModule(GUIDE, "// get-order.ts"));
  const agent = new MockAgent();
  agent.disableNetConnect();
  const address = `127.0.0.1:${await freePort()}`;
  agent.get(`http://${address}`).intercept({ path: "/orders/42" }).reply(200, "shipped");
  using orders = balancer(inMemoryDiscovery([address]));
  expect(await getOrder(42, agent.compose(undiciInterceptor({ orders }, { agent })))).toBe("shipped");
});

it.each([
  ["the laptop if its variable is set", true],
  ["the listed server without its variable", false],
])("the recipe for a laptop calls %s", async (_name, isSet) => {
  const [laptop, listed] = [await startService("laptop"), await startService("listed")];
  vi.stubEnv("ORDERS_ADDRESS", isSet ? laptop.address : undefined);
  onTestFinished(() => void vi.unstubAllEnvs());
  const code = withAddresses(codeOf(RECIPES, "// laptop.ts"), { orders: listed.address });
  const { orders } = await import(write(`laptop-${isSet}.ts`, code));
  using _ = orders;
  expect(await orders.call(({ address }: { address: string }) => address)).toBe((isSet ? laptop : listed).address);
});

it("HttpService of NestJS calls a service by its name", async () => {
  const { address } = await startService("orders");
  const code = `${codeOf(RECIPES, "// orders.module.ts")}
    import { NestFactory } from "@nestjs/core";
    const app = await NestFactory.createApplicationContext(OrdersModule, { logger: ["error"] });
    console.log(await app.get(Orders).get(42));
    await app.close();`;
  expect(await runWithClient("nestjs", address, code)).toBe("orders /orders/42");
});

it("a span of OpenTelemetry names the service, and a span for another host names none", async () => {
  const [orders, other] = [await startService("orders"), await startService("other")];
  const code = `${codeOf(RECIPES, "// instrumentation.ts")}
    import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
    const exporter = new InMemorySpanExporter();
    const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
    instrumentation.setTracerProvider(provider);
    await getOrder(42, dispatcher);
    await (await fetch("http://${other.address}/", { dispatcher })).text();
    await provider.forceFlush();
    const spans = exporter.getFinishedSpans();
    console.log(JSON.stringify(spans.map(({ attributes }) => [attributes["server.port"], attributes["server.service.name"]])));`;
  expect(JSON.parse(await runWithClient("opentelemetry", orders.address, code))).toEqual([
    [orders.port, "orders"],
    [other.port, null],
  ]);
});

it("Sentry sends its trace header to the network of the instances, and to no other host", async () => {
  const [orders, other, sentry] = await Promise.all([
    startService("orders"),
    startService("other"),
    startService("sentry"),
  ]);
  const code = `${codeOf(RECIPES, "// instrument.ts").replace("10\\.", "127\\.")}
    await getOrder(42, dispatcher);
    await (await fetch("http://localhost:${other.port}/", { dispatcher })).text();
    await Sentry.close();`;
  await runWithClient("sentry", orders.address, code, { SENTRY_DSN: `http://key@${sentry.address}/1` });
  const traces = [orders, other].map(({ received }) => received.map((headers) => headers["sentry-trace"]));
  expect(traces).toEqual([[expect.stringMatching(/^[\da-f]{32}-/)], [undefined]]);
});
