import { createSocket } from "node:dgram";
import dns from "node:dns";
import { once } from "node:events";
import { type EtcdDiscoveryOptions, etcdDiscovery } from "@rollcall/etcd";
import { decode, encode } from "dns-packet";
import { describe, expect, it, onTestFinished } from "vitest";
import { Authority } from "../../harness/certificates.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { etcdNew } from "./versions.ts";

const { program } = await etcdNew();
/** `SERVFAIL`, see RFC 1035. */
const FAILURE = 2;
const NO_SUCH_NAME = 3;

/** A name server with these SRV records, as ports of `localhost` by name. The process uses it until the test ends. */
async function nameServer(records: Readonly<Record<string, readonly number[] | "failure">>): Promise<string[]> {
  const asked: string[] = [];
  const socket = createSocket("udp4");
  socket.on("message", (bytes, { port, address }) => {
    const { id = 0, questions = [] } = decode(bytes);
    const name = questions[0]?.name ?? "";
    asked.push(name);
    const found = records[name] ?? [];
    const flags = found === "failure" ? FAILURE : found.length === 0 ? NO_SUCH_NAME : 0;
    const answers = (found === "failure" ? [] : found).map((port) => {
      return { type: "SRV" as const, name, ttl: 1, data: { port, target: "localhost" } };
    });
    socket.send(encode({ type: "response", id, flags, questions, answers }), port, address);
  });
  socket.bind(0, "127.0.0.1");
  await once(socket, "listening");
  const usual = dns.getServers();
  dns.setServers([`127.0.0.1:${socket.address().port}`]);
  onTestFinished(() => {
    dns.setServers(usual);
    socket.close();
  });
  return asked;
}

describe.skipIf(program === undefined)("servers of etcd in DNS", () => {
  async function start(options = {}): Promise<number> {
    const server = await EtcdServer.start(program as Program, options);
    onTestFinished(() => server[Symbol.asyncDispose]());
    return server.port;
  }

  const lookUp = async (more: Partial<EtcdDiscoveryOptions> = {}) => {
    const times = { timeoutMs: IN_TIME_MS };
    await using discovery = etcdDiscovery({ service: "orders", srv: "example.test", ...times, ...more });
    return await discovery.lookup();
  };

  it("are found by the records of etcd's own clients, for listings and announcements", async () => {
    const asked = await nameServer({ "_etcd-client._tcp.example.test": [await start()] });
    await using discovery = etcdDiscovery({ service: "orders", srv: "example.test" });
    const self = { host: "10.0.0.1", port: 7337, id: "node-1" };
    await discovery.announce(self);
    expect(await discovery.lookup()).toEqual([self]);
    expect(asked.slice(0, 2)).toEqual(["_etcd-client-ssl._tcp.example.test", "_etcd-client._tcp.example.test"]);
  });

  it("are the encrypted ones if there are any, with the suffix of the option srvName", async () => {
    const authority = await Authority.create(onTestFinished);
    const { certificateFile, keyFile } = await authority.issue("server", "DNS:localhost");
    const tls = { ca: authority.certificateFile, certificate: certificateFile, key: keyFile };
    const asked = await nameServer({ "_etcd-client-ssl-shop._tcp.example.test": [await start({ tls })] });
    expect(await lookUp({ srvName: "shop", tls: { ca: authority.certificate } })).toEqual([]);
    await expect(lookUp({ srvName: "shop" })).rejects.toMatchObject({ code: "MISCONFIGURED" });
    expect(new Set(asked)).toEqual(new Set(["_etcd-client-ssl-shop._tcp.example.test"]));
  });

  it("are never unencrypted ones with the option tls, or while DNS does not answer", async () => {
    const plain = { "_etcd-client._tcp.example.test": [1] };
    await nameServer(plain);
    await expect(lookUp({ tls: {} })).rejects.toMatchObject({
      ...{ code: "UNAVAILABLE", message: expect.stringContaining("no SRV records for _etcd-client-ssl._tcp") },
    });
    await nameServer({ ...plain, "_etcd-client-ssl._tcp.example.test": "failure" });
    await expect(lookUp()).rejects.toMatchObject({
      ...{ code: "UNAVAILABLE", message: expect.stringContaining("cannot resolve _etcd-client-ssl._tcp") },
    });
  });
});
