/** The settings of the page on other languages, with Spring Cloud Consul. */
import { once } from "node:events";
import { readFileSync } from "node:fs";
import { createServer, type RequestListener } from "node:http";
import { createServer as createTlsServer } from "node:https";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { consulDiscovery } from "@rollcall/consul";
import { type AnnounceServerOptions, announceServer, balancer, undiciInterceptor } from "@rollcall/core/traffic";
import { Agent, request } from "undici";
import { afterAll, assert, beforeAll, describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { Authority, type Certificate } from "../../harness/certificates.ts";
import { ConsulServer } from "../../harness/servers/consul.ts";
import { findSpring, startSpring } from "../../harness/servers/http/spring.ts";
import { run } from "../../harness/servers/run.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { ConsulClient } from "./consul-client.ts";
import { consul } from "./program.ts";

const spring = await findServer("spring", findSpring);

const PAGE = readFileSync(join(REPOSITORY, "docs/discovery/other-languages.md"), "utf8");
const PROPERTIES = [...PAGE.matchAll(/^```properties\n(.*?)\n```/gms)].flatMap(([, block = ""]) => block.split("\n"));
const SLOW = { timeout: 180_000 };
const SOON = { timeout: IN_TIME_MS };

describe.skipIf(!consul || !spring)("Spring Cloud with the properties of the manual", SLOW, () => {
  const stack = new AsyncDisposableStack();
  let registry: ConsulServer;
  let authority: Authority;
  let port: number;

  beforeAll(async () => {
    assert(consul && spring);
    registry = stack.use(await ConsulServer.start(consul));
    authority = await Authority.create((end) => stack.defer(async () => void (await end())));
    const store = `${authority.certificateFile}.p12`;
    const keytool = join(spring.java, "../keytool");
    const target = ["-keystore", store, "-storepass", "changeit"];
    await run([keytool, "-importcert", "-noprompt", "-file", authority.certificateFile, ...target]);
    const trust = [`-Djavax.net.ssl.trustStore=${store}`, "-Djavax.net.ssl.trustStorePassword=changeit"];
    ({ port } = stack.use(await startSpring(spring, registry.port, PROPERTIES, trust)));
  }, SLOW.timeout);
  afterAll(() => stack.disposeAsync());

  /** Lets Spring call a URL. */
  async function call(url: string): Promise<string> {
    return (await request(`http://127.0.0.1:${port}/billing/call`, { query: { url } })).body.text();
  }

  /** The different responses to a few calls. */
  async function reached(url: string): Promise<string[]> {
    const responses = new Set<string>();
    for (let count = 0; count < 6; count++) responses.add(await call(url));
    return [...responses].sort();
  }

  /** Announces a server that responds with its name. */
  async function serve(service: string, name: string, options: AnnounceServerOptions = {}, tls?: Certificate) {
    const respond: RequestListener = (received, response) => received.resume().on("end", () => response.end(name));
    const server = tls ? createTlsServer({ cert: tls.certificate, key: tls.key }, respond) : createServer(respond);
    await once(server.listen(0, "127.0.0.1"), "listening");
    const discovery = consulDiscovery({ service, url: registry.url, timeoutMs: IN_TIME_MS });
    const announced = await announceServer(server, discovery, { host: "127.0.0.1", report() {}, ...options });
    onTestFinished(() => announced.stop().finally(() => discovery[Symbol.asyncDispose]()));
    return announced;
  }

  /** Calls the application of Spring with this name, as the manual's client does. */
  function clientOf(service: string) {
    const discovery = consulDiscovery({ service, url: registry.url, timeoutMs: IN_TIME_MS });
    const instances = balancer(discovery, { report() {} });
    const agent = new Agent({ connect: { ca: authority.certificate } });
    const dispatcher = agent.compose(undiciInterceptor({ [service]: instances, "other-name": instances }, { agent }));
    onTestFinished(async () => {
      instances[Symbol.dispose]();
      await Promise.all([agent.close(), discovery[Symbol.asyncDispose]()]);
    });
    return async (url: string) => {
      const { statusCode, body } = await request(url, { dispatcher });
      return `${statusCode} ${await body.text()}`;
    };
  }

  it("calls a server only while it is ready", async () => {
    await serve("stock", "never ready", { ready: () => false });
    await serve("stock", "ready");
    const pausing = await serve("stock", "pausing");
    expect(await reached("http://stock/")).toEqual(["pausing", "ready"]);
    await pausing.setReady(false);
    await expect.poll(() => reached("http://stock/"), SOON).toEqual(["ready"]);
  });

  it("fails no call while a server stops", async () => {
    await serve("orders", "staying");
    const leaving = await serve("orders", "leaving");
    expect(await reached("http://orders/")).toEqual(["leaving", "staying"]);
    let hasStopped = false;
    const stopping = leaving.stop().finally(() => {
      hasStopped = true;
    });
    const responses: string[] = [];
    for (; !hasStopped; await pause(20)) responses.push(await call("http://orders/"));
    await stopping;
    expect(responses.filter((each) => each.startsWith("failed"))).toEqual([]);
    expect(await reached("http://orders/")).toEqual(["staying"]);
  });

  it("does not call a server after its shortest stop, during which no call has come", async () => {
    await serve("carts", "staying");
    const leaving = await serve("carts", "leaving");
    // Spring reads the listing for this call, so its cache lasts as far into the stop as it can.
    expect(await call("http://carts/")).toMatch(/^(staying|leaving)$/);
    await leaving.stop();
    expect(await reached("http://carts/")).toEqual(["staying"]);
  });

  it("calls no server if the checks of all servers warn", async () => {
    const { instance } = await serve("disks", "warning");
    const client = new ConsulClient(registry.url);
    const ServiceID = `disks:${instance.host}:${instance.port}`;
    await client.ask("PUT", "agent/check/register", { Name: "disk", ServiceID, TTL: "1h", Status: "warning" });
    await expect.poll(() => client.ids("disks"), SOON).toEqual([]);
    expect(await call("http://disks/")).toMatch(/^failed/);
    expect(await clientOf("disks")("http://disks/")).toBe("200 warning");
  });

  it.each([
    ["accepts", "by-address", "IP:127.0.0.1", /^encrypted$/],
    ["refuses", "by-name", "DNS:by-name", /^failed.*127\.0\.0\.1/],
  ])("uses TLS for the metadata secure, and %s a certificate of %s for %s", async (_, service, names, expected) => {
    await serve(service, "encrypted", { metadata: { secure: "true" } }, await authority.issue(service, names));
    expect(await call(`http://${service}/`)).toMatch(expected);
  });

  it("is called by its name and its context path", async () => {
    const get = clientOf("billing");
    await expect.poll(() => get("http://billing/billing/invoices"), SOON).toBe("200 paid");
    expect(await get("http://billing/invoices")).toMatch(/^404/);
  });

  it("is called over TLS only if the URL says so, and its certificate has the name in the URL", async () => {
    assert(spring);
    const { certificateFile, keyFile } = await authority.issue("ledger", "DNS:ledger");
    await using _ = await startSpring(spring, registry.port, [
      ...PROPERTIES,
      "spring.cloud.consul.discovery.service-name=ledger",
      `server.ssl.certificate=${certificateFile}`,
      `server.ssl.certificate-private-key=${keyFile}`,
      "spring.cloud.consul.discovery.scheme=https",
      "spring.cloud.consul.discovery.health-check-tls-skip-verify=true",
    ]);
    const get = clientOf("ledger");
    await expect.poll(() => get("https://ledger/billing/invoices"), SOON).toBe("200 paid");
    expect(await get("http://ledger/billing/invoices")).toMatch(/^400/);
    await expect(get("https://other-name/billing/invoices")).rejects.toThrow(/altnames/);
  });
});
