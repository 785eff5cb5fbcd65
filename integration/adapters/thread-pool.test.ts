/**
 * An application can keep libuv's thread pool busy for longer than a renewal may take, for example by hashing passwords.
 * A renewal may need credentials or a new connection, so no adapter may read its files in that pool.
 */
import { createHook } from "node:async_hooks";
import { dirname } from "node:path";
import { consulDiscovery } from "@rollcall/consul";
import type { ServiceDiscovery } from "@rollcall/core";
import { kubernetesDiscovery } from "@rollcall/kubernetes";
import { mongodbDiscovery } from "@rollcall/mongodb";
import { mysqlDiscovery } from "@rollcall/mysql";
import { natsDiscovery } from "@rollcall/nats";
import { postgresDiscovery } from "@rollcall/postgres";
import { afterAll, expect, it, onTestFinished, vi } from "vitest";
import { Authority } from "../harness/certificates.ts";
import { freePort } from "../harness/ports.ts";

const { certificateFile: file } = await Authority.create((end) => afterAll(async () => void (await end())));
const port = await freePort();
/** No server listens there. An adapter reads its files before it connects. */
const address = `127.0.0.1:${port}`;
const service = "orders";

function setEnvironment(variables: Readonly<Record<string, string>>): void {
  for (const [name, value] of Object.entries(variables)) vi.stubEnv(name, value);
  onTestFinished(() => void vi.unstubAllEnvs());
}

function consulWith(variables: Readonly<Record<string, string>>) {
  setEnvironment({ CONSUL_HTTP_ADDR: `https://${address}`, ...variables });
  return consulDiscovery({ service });
}

const ADAPTERS: Record<string, () => ServiceDiscovery & AsyncDisposable> = {
  "Consul's token": () => consulWith({ CONSUL_HTTP_TOKEN_FILE: file }),
  "Consul's CA": () => consulWith({ CONSUL_CACERT: file }),
  "Consul's folder of CAs": () => consulWith({ CONSUL_CAPATH: dirname(file) }),
  "the service account of Kubernetes"() {
    setEnvironment({ KUBERNETES_SERVICE_HOST: "127.0.0.1", KUBERNETES_SERVICE_PORT: `${port}`, KUBECONFIG: "" });
    return kubernetesDiscovery({ service, serviceAccountPath: dirname(file) });
  },
  "MongoDB's CA": () =>
    mongodbDiscovery({ service, url: `mongodb://${address}/shop?tls=true&tlsCAFile=${file}`, timeoutMs: 100 }),
  "MySQL's CA": () => mysqlDiscovery({ service, url: `mysql://me@${address}/shop?ssl-ca=${file}` }),
  "the CA of NATS": () => natsDiscovery({ service, url: [address], tls: { caFile: file } }),
  "the credentials of NATS": () => natsDiscovery({ service, url: [address], auth: { credsFile: file } }),
  "PostgreSQL's CA": () => postgresDiscovery({ service, url: `postgres://me@${address}/shop?sslrootcert=${file}` }),
  "PostgreSQL's default CA": () => postgresDiscovery({ service, url: `postgres://me@${address}/shop?sslmode=require` }),
};

it.each(Object.entries(ADAPTERS))("an adapter reads %s without the thread pool", async (_, create) => {
  const ask = async () => {
    await using discovery = create();
    await expect(discovery.lookup()).rejects.toThrow();
  };
  // The first request loads the driver.
  await ask();
  const jobs: string[] = [];
  const hook = createHook({ init: (_, type) => void (type.startsWith("FSREQ") && jobs.push(type)) }).enable();
  onTestFinished(() => void hook.disable());
  await ask();
  expect(jobs).toEqual([]);
});
