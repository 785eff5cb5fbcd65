import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { faultProxy } from "@rollcall/conformance";
import { etcdBackend } from "@rollcall/etcd";
import { Etcd3 } from "etcd3";
import { assert, describe, expect, it, onTestFinished } from "vitest";
import { freePort } from "../../harness/ports.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { expectRefusedStart, problemOf } from "../refused-start.ts";
import { etcdNew } from "./versions.ts";

const { program } = await etcdNew();
const urlOf = ({ port }: { port: number }, host = "127.0.0.1") => `http://${host}:${port}`;
const check = (url: string[]) => problemOf(etcdBackend({ url, lease: { timeoutMs: IN_TIME_MS } }));
const TWO_CLUSTERS = "belong to two etcd clusters";
/** A timeout that no test outlasts. */
const NEVER_MS = 3_600_000;

/** A server that accepts connections, and never responds. */
async function silentBefore({ port }: EtcdServer): Promise<string> {
  const proxy = await faultProxy({ port });
  onTestFinished(() => proxy[Symbol.asyncDispose]());
  proxy.stall();
  return urlOf(proxy);
}

/** Writes a key, which raises the revision, and returns the id of the cluster. */
async function write(server: EtcdServer): Promise<string> {
  const client = new Etcd3({ hosts: urlOf(server) });
  onTestFinished(() => client.close());
  return (await client.put("key").value("value").exec()).header.cluster_id;
}

describe.skipIf(!program)("an etcd backend with a list of URLs", () => {
  it("refuses the start with two unrelated servers, and names both", async () => {
    assert(program);
    await using first = await EtcdServer.start(program);
    await using second = await EtcdServer.start(program);
    const url = [urlOf(first), urlOf(second)];
    // Both servers are still empty, so only their ids differ.
    await expectRefusedStart(etcdBackend({ url }), `${url.toSorted().join(" and ")} ${TWO_CLUSTERS}`);
    expect(await check([urlOf(first), urlOf({ port: await freePort() }), urlOf(second)])).toContain(TWO_CLUSTERS);
  });

  it("finds two unrelated servers behind a silent one, in the option lease, and in a given client", async () => {
    assert(program);
    await using first = await EtcdServer.start(program);
    await using second = await EtcdServer.start(program);
    const url = [urlOf(first), urlOf(second)];
    const client = new Etcd3({ hosts: url });
    onTestFinished(() => client.close());
    const lease = { timeoutMs: NEVER_MS };
    for (const options of [
      { client, lease },
      { url: urlOf(first), lease: { ...lease, url } },
      { url: [await silentBefore(first), ...url], timeoutMs: NEVER_MS, lease },
    ]) {
      expect(await problemOf(etcdBackend(options))).toContain(TWO_CLUSTERS);
    }
  });

  it("forms a cluster while one listed server is silent", async () => {
    assert(program);
    await using server = await EtcdServer.start(program);
    const url = [urlOf(server), await silentBefore(server)];
    await using system = await ClusterSystem.start("orders", (settings) => {
      Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
      Object.assign(settings, { backend: etcdBackend({ url }), logger: quietLogger });
    });
    await system.cluster.joined();
  });

  it("finds two unrelated servers that have the same cluster id, in either order", async () => {
    assert(program);
    // The id follows from the advertised peer URL, which is the same for all servers with default settings.
    const peerPort = await freePort();
    await using first = await EtcdServer.start(program, { front: async () => peerPort });
    await using second = await EtcdServer.start(program, { front: async () => peerPort });
    await write(first);
    expect(await write(first)).toBe(await write(second));
    expect(await check([urlOf(first), urlOf(second)])).toContain("two etcd clusters");
    expect(await check([urlOf(second), urlOf(first)])).toContain("two etcd clusters");
  });

  it("accepts the members of one cluster, two names of one member, and a dead member", async () => {
    assert(program);
    const members = await EtcdServer.startCluster(program, 3);
    for (const member of members) onTestFinished(() => member.process.kill().then(() => member[Symbol.asyncDispose]()));
    const [first] = members;
    assert(first);
    const urls = members.map((member) => urlOf(member));
    const [, whileWriting] = await Promise.all([Promise.all(members.map(write)), check(urls)]);
    expect(whileWriting).toBeUndefined();
    expect(await check([urlOf(first), urlOf(first, "localhost")])).toBeUndefined();
    const client = new Etcd3({ hosts: urls });
    onTestFinished(() => client.close());
    expect(await problemOf(etcdBackend({ client, lease: { timeoutMs: IN_TIME_MS } }))).toBeUndefined();
    expect(await check([urlOf({ port: await freePort() }), ...urls])).toBeUndefined();
  });

  it("fails its check while no server responds, so that the node repeats it", async () => {
    await expect(check([urlOf({ port: await freePort() }), urlOf({ port: await freePort() })])).rejects.toThrow();
  });
});
