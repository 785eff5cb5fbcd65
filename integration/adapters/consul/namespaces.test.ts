/**
 * Namespaces exist only in Consul Enterprise, so a front adds them to a real server, by two rules of Consul's source.
 * A transaction takes namespace and partition only from each operation (`convertOps` in `agent/txn_endpoint.go`).
 * A lock finds its session only in the namespace of its key (`kvsLockTxn` in `agent/consul/state/kvs.go`).
 */
import { randomUUID } from "node:crypto";
import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { consulBackend, consulLease } from "@rollcall/consul";
import Consul from "consul";
import { assert, describe, expect, it, onTestFinished } from "vitest";
import { ConsulServer } from "../../harness/servers/consul.ts";
import { httpFront } from "./http-front.ts";
import { consul } from "./program.ts";

type Operation = { KV: { Key: string; Session?: string; Namespace?: string; Partition?: string } };

/** @returns the URL of a server with namespaces */
async function enterprise(): Promise<string> {
  assert(consul);
  const server = await ConsulServer.start(consul);
  onTestFinished(() => server[Symbol.asyncDispose]());
  const sessions = new Map<string, string>();
  const placeOf = (partition?: unknown, namespace?: unknown) => `${partition ?? "default"}/${namespace ?? "default"}`;
  return await httpFront(server.url, onTestFinished, async ({ headers, url = "" }, body, pass) => {
    const { pathname, searchParams } = new URL(url, server.url);
    const place = placeOf(searchParams.get("partition"), headers["x-consul-namespace"]);
    searchParams.delete("partition");
    const path = `${pathname}?${searchParams}`;
    if (pathname === "/v1/txn") {
      const operations = (JSON.parse(body) as Operation[]).map(({ KV: { Namespace, Partition, ...KV } }) => {
        const own = placeOf(Partition, Namespace);
        const Session = KV.Session && (sessions.get(KV.Session) === own ? KV.Session : randomUUID());
        return { KV: { ...KV, Key: `${own}/${KV.Key}`, Session } };
      });
      return pass(path, JSON.stringify(operations));
    }
    const answer = await pass(path, body);
    if (pathname === "/v1/session/create" && answer.ok) sessions.set(Object(await answer.clone().json()).ID, place);
    return answer;
  });
}

async function start(url: string, namespace: string) {
  const system = await ClusterSystem.start("orders", (settings) => {
    Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
    settings.backend = consulBackend({ url, namespace });
    settings.logger = quietLogger;
  });
  onTestFinished(() => system.shutdown());
  return system;
}

describe.skipIf(!consul)("with the namespaces of Consul Enterprise", () => {
  it("values lie in the namespace and the partition that were configured, also in a given client", async () => {
    const url = await enterprise();
    const valuesIn = (options: object) => {
      const lease = consulLease({ service: "orders", ...options });
      onTestFinished(() => lease[Symbol.asyncDispose]());
      assert(lease.values);
      return lease.values;
    };
    await valuesIn({ url, namespace: "production", partition: "shop" }).replace("record", "members", {
      version: undefined,
    });
    expect(await valuesIn({ url, namespace: "staging", partition: "shop" }).read("record")).toBeUndefined();
    expect(await valuesIn({ url, namespace: "production", partition: "other" }).read("record")).toBeUndefined();
    const client = new Consul({ baseUrl: `${url}/v1`, headers: { "X-Consul-Namespace": "production" } } as object);
    expect(await valuesIn({ client, partition: "shop" }).read("record")).toMatchObject({ value: "members" });
  });

  it("a node gets its leases in a namespace, and forms a cluster there", async () => {
    const { cluster } = await start(await enterprise(), "production");
    await cluster.joined();
    expect(cluster.membership.withStatus("up")).toHaveLength(1);
  });
});
