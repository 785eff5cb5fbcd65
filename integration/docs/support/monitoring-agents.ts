/** Runs nodes under the real agents of Sentry and Datadog, as the guide sets them up, against stand-ins on loopback. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type IncomingMessage } from "node:http";
import type { AddressInfo } from "node:net";
import { join } from "node:path";
import { buffer } from "node:stream/consumers";
import { gunzipSync } from "node:zlib";
import { Unpackr } from "msgpackr";
import { onTestFinished } from "vitest";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { FaultyProxy } from "../../harness/faulty-proxy.ts";
import type { AdapterSetup } from "../../harness/processes/parent.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { until } from "../../harness/until.ts";
import { exampleModule } from "./example-module.ts";
import type { Listening, MonitoredSetup } from "./monitored-node.ts";

const PAGE = "production/monitoring";
type Setup = Omit<MonitoredSetup, "recipe">;

/** @returns the port */
async function standIn(receive: (body: Buffer, request: IncomingMessage) => void): Promise<number> {
  const server = createServer(async (request, response) => {
    // The kill at the end of a test can cut a request.
    const body = await buffer(request).catch(() => undefined);
    if (body !== undefined) receive(request.headers["content-encoding"] === "gzip" ? gunzipSync(body) : body, request);
    response.end("{}");
  });
  await once(server.listen(0, "127.0.0.1"), "listening");
  onTestFinished(() => void server.close().closeAllConnections());
  return (server.address() as AddressInfo).port;
}

async function startNode(program: string, preload: string, setup: MonitoredSetup, env: NodeJS.ProcessEnv) {
  const child = startProgram<Listening>(join(import.meta.dirname, "../programs", program), {
    setup,
    flags: ["--import", preload],
    cwd: REPOSITORY,
    // No variable of this machine may point an agent at a real service or a proxy.
    baseEnv: { PATH: process.env.PATH },
    env,
  });
  const { url } = await child.firstEvent("listening");
  const get = async (path: string): Promise<unknown> => (await fetch(url + path)).json();
  return { child, get };
}

interface SentryEvent {
  readonly exception?: { readonly values: readonly { readonly value: string }[] };
  readonly user?: { readonly id?: string };
  readonly breadcrumbs?: readonly object[];
  readonly extra?: { readonly line?: string };
}

interface SentrySpan {
  readonly name: string;
}

export async function sentry() {
  const events: SentryEvent[] = [];
  const spans: SentrySpan[] = [];
  const port = await standIn((body) => {
    // An envelope is a line with its header, and then two lines for each item.
    const [, ...lines] = String(body).trim().split("\n");
    for (let at = 0; at < lines.length; at += 2) {
      const [{ type }, item] = lines.slice(at, at + 2).map((line) => JSON.parse(line));
      if (type === "event") events.push(item);
      if (type === "span") spans.push(...item.items);
    }
  });
  const instrument = exampleModule(PAGE, "Sentry.init(");
  const recipe = exampleModule(PAGE, "function reportToSentry");
  const env = { SENTRY_DSN: `http://key@127.0.0.1:${port}/1`, SENTRY_TRACES_SAMPLE_RATE: "1" };
  return {
    events,
    spans,
    eventsOf: (message: string) => events.filter(({ exception }) => exception?.values.at(-1)?.value === message),
    start: (setup: Setup) => startNode("sentry-node.ts", instrument, { ...setup, recipe }, env),
  };
}

interface DatadogSpan {
  readonly name: string;
  readonly resource: string;
  readonly trace_id: string;
  readonly meta: Readonly<Record<string, string>>;
}

/** The rules of the guide. @param server a row of the guide's table, which replaces the name in the first rule */
function samplingRules(server?: string): string {
  const page = readFileSync(join(REPOSITORY, `docs/${PAGE}.md`), "utf8");
  const rules = /DD_TRACE_SAMPLING_RULES='([^']+)'/.exec(page)?.[1];
  const name = server === undefined ? "pg.*" : new RegExp(`^\\| ${server} \\| \`(.+)\` \\|$`, "m").exec(page)?.[1];
  if (rules === undefined || name === undefined) throw new Error(`${PAGE}.md has no rules for this server.`);
  return rules.replace("pg.*", name);
}

export async function datadog(server?: string) {
  const spans: DatadogSpan[] = [];
  const unpackr = new Unpackr({ int64AsType: "string", useRecords: false });
  const port = await standIn((body, { url }) => {
    if (url === "/v0.4/traces") spans.push(...(unpackr.unpack(body) as DatadogSpan[][]).flat());
  });
  const recipe = exampleModule(PAGE, "function traceWithDatadog");
  const env = {
    DD_TRACE_AGENT_URL: `http://127.0.0.1:${port}`,
    DD_TRACE_SAMPLING_RULES: samplingRules(server),
    DD_INSTRUMENTATION_TELEMETRY_ENABLED: "false",
    DD_REMOTE_CONFIGURATION_ENABLED: "false",
    DD_CRASHTRACKING_ENABLED: "false",
    DD_TRACE_GIT_METADATA_ENABLED: "false",
    DD_TRACE_STARTUP_LOGS: "false",
  };
  const isVisit = ({ meta }: DatadogSpan) => meta["http.url"]?.endsWith("/visit") === true;
  return {
    spans,
    start: (setup: Setup) =>
      startNode("datadog-node.ts", import.meta.resolve("dd-trace/initialize.mjs"), { ...setup, recipe }, env),
    /** The names of all spans that a node has ended so far. They arrive no later than the span of one more request. */
    async namesSoFar(node: Awaited<ReturnType<typeof startNode>>): Promise<string[]> {
      await node.get("/visit");
      await until(() => spans.some(isVisit), "the span of a request arrives");
      return spans.filter((span) => !isVisit(span)).map(({ name }) => name);
    },
  };
}

/** An adapter that reaches its server through a proxy, so that a test can wait for the requests of an idle node. */
export async function watchedAdapter(factory: string, serverUrl: string, options: object = {}) {
  const url = new URL(serverUrl);
  // Each chunk counts as a request, which is close enough in all protocols.
  const proxy = await FaultyProxy.start(Number(url.port), onTestFinished, { counter: () => () => 1 });
  url.port = String(proxy.port);
  const module = `@rollcall/${factory.replace(/Backend|Discovery/, "")}`;
  return {
    adapter: { module, factory, options: { ...options, url: url.href } } satisfies AdapterSetup,
    async moreRequests(count: number): Promise<void> {
      const wanted = proxy.requests + count;
      await until(() => proxy.requests >= wanted, `the idle node makes ${count} requests`);
    },
  };
}
