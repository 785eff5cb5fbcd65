import { mkdtemp, rm, writeFile } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { readEnvironment } from "../src/environment.js";
import { TlsAgent } from "../src/tls-agent.js";
import { ConsulStandIn } from "./support/consul-stand-in.js";

it.each([
  ["CONSUL_CACERT", "ca.pem"],
  ["CONSUL_CAPATH", "."],
])("%s without a certificate is an error, so that public CAs are not trusted instead", async (variable, name) => {
  const folder = await mkdtemp(join(tmpdir(), "rollcall-consul-"));
  onTestFinished(() => rm(folder, { recursive: true }));
  await writeFile(join(folder, "ca.pem"), "");
  const { tls } = readEnvironment("test", { CONSUL_HTTP_ADDR: "https://consul.test", [variable]: join(folder, name) });
  await expect(tls?.()).rejects.toThrow(`${variable}: no certificate in ${folder}`);
});

it("an agent that is destroyed while it reads the option tls opens no socket", async () => {
  await using consul = await ConsulStandIn.start();
  const { hostname: host, port } = new URL(consul.url);
  const agent = new TlsAgent({}, async () => ({}));
  const connected = new Promise((resolve) => agent.createConnection({ host, port }, (...result) => resolve(result)));
  agent.destroy();
  expect(await connected).toEqual([new Error("The session has ended."), undefined]);
});
