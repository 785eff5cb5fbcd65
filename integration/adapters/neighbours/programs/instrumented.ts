/** Runs a node in a process with OpenTelemetry's instrumentations, and prints the spans of the node and of the application. */
import { createRequire } from "node:module";
import { trace } from "@opentelemetry/api";
import { HttpInstrumentation } from "@opentelemetry/instrumentation-http";
import { MongoDBInstrumentation } from "@opentelemetry/instrumentation-mongodb";
import { MySQL2Instrumentation } from "@opentelemetry/instrumentation-mysql2";
import { NetInstrumentation } from "@opentelemetry/instrumentation-net";
import { PgInstrumentation } from "@opentelemetry/instrumentation-pg";
import { RedisInstrumentation } from "@opentelemetry/instrumentation-redis";
import { InMemorySpanExporter, SimpleSpanProcessor, TracerProvider } from "@opentelemetry/sdk-trace";
import { register } from "../../../../packages/opentelemetry/test/support/register.ts";

/** The instrumentation does not list the driver 8 yet, although the methods that it wraps are the same. */
class ForNewestMongodb extends MongoDBInstrumentation {
  override init() {
    const modules = super.init();
    for (const part of modules.flatMap((module) => [module, ...module.files]))
      part.supportedVersions = part.supportedVersions.map((range) => range.replace("<8", "<9"));
    return modules;
  }
}

const [adapter = "", json = "", port] = process.argv.slice(2);
const options = JSON.parse(json);
const exporter = new InMemorySpanExporter();
const provider = new TracerProvider({ spanProcessors: [new SimpleSpanProcessor({ exporter })] });
register(provider);
new PgInstrumentation({ addSqlCommenterCommentToQueries: true, enableTraceContextPropagation: true });
new MySQL2Instrumentation({ addSqlCommenterCommentToQueries: true });
new ForNewestMongodb({ requireParentSpan: false });
new RedisInstrumentation();
new HttpInstrumentation();
new NetInstrumentation();

// The instrumentations patch a module when it is required.
const require = createRequire(import.meta.url);
const drivers: Record<string, string> = { postgres: "pg", mysql: "mysql2", mongodb: "mongodb", redis: "@redis/client" };
for (const name of ["http", "net"]) require(name);
require("node:module").syncBuiltinESMExports();
const driver = require(drivers[adapter] ?? "http");

const { ClusterSystem, lease, quietLogger } = await import("@rollcall/cluster");
const { DistributedActor } = await import("@rollcall/cluster/actors");
const factories = await import(`@rollcall/${adapter}`);
const { password, path, url } = options;
const backend = factories[`${adapter}Backend`]?.(path ? { path } : { url, password, timeoutMs: 20_000 });

class Cart extends DistributedActor.with("add") {
  add(): void {
    trace.getTracer("actor").startSpan("add").end();
    if (backend) this.context.storage.set("count", 1);
  }
}

async function takeScopes(): Promise<string[]> {
  await provider.forceFlush();
  const scopes = exporter.getFinishedSpans().map(({ instrumentationScope }) => instrumentationScope.name);
  exporter.reset();
  return [...new Set(scopes)];
}

const system = await ClusterSystem.start("shop", (settings) => {
  Object.assign(settings, backend ? { backend } : { discovery: factories[`${adapter}Discovery`](options) });
  Object.assign(settings.node, { host: "127.0.0.1", port: Number(port) });
  settings.leadership.minimumMembers = 1;
  settings.logger = quietLogger;
});
await system.cluster.joined();
await system.singleton.host("cart", { actor: Cart, ...(backend ? { store: true } : {}) }).add();
if (backend) await (await lease(system, "billing")).release();
await system.shutdown();
const ofNode = await takeScopes();

const whole = password ? url.replace("@", `:${password}@`) : url;
const requests: Record<string, () => Promise<unknown>> = {
  postgres: () => new driver.Pool({ connectionString: whole }).query("SELECT 1"),
  mysql: () => driver.createPool(whole).promise().query("SELECT 1"),
  mongodb: () => new driver.MongoClient(whole).db().collection("any").findOne(),
  redis: async () => (await driver.createClient({ url }).connect()).get("any"),
  http: () =>
    new Promise((resolve) => driver.get(url, (response: NodeJS.ReadStream) => response.resume().on("close", resolve))),
};
await requests[adapter]?.();
process.stdout.write(JSON.stringify({ ofNode, ofApplication: await takeScopes() }), () => process.exit());
