import { discoveryFromUrl } from "@rollcall/core";
import { etcdAdapter, type etcdDiscovery } from "@rollcall/etcd";
import { announceServer } from "@rollcall/grpc";
import { assert, describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { startEcho } from "../../extensions/grpc/support/echo.ts";
import { Child } from "../../harness/processes/child.ts";
import { EtcdServer, findEtcd, findEtcdGoClient } from "../../harness/servers/etcd.ts";
import { run } from "../../harness/servers/run.ts";

const etcd = await findServer("etcd-new", () => findEtcd("new"));
const client = await findServer("etcd-go-client", findEtcdGoClient);

const discoveryAt = (url: string) => discoveryFromUrl(url, [etcdAdapter]) as ReturnType<typeof etcdDiscovery>;

describe.skipIf(!etcd || !client)("etcd's client for Go", { timeout: 120_000 }, () => {
  it("calls the servers that Rollcall announces with grpcNaming, while they are ready", async () => {
    assert(etcd && client);
    await using server = await EtcdServer.start(etcd);
    const url = `etcd://127.0.0.1:${server.port}/stock?grpcNaming=true`;
    await using discovery = discoveryAt(url);
    const start = async (letter: string) => {
      // The encoding of a `StringValue`.
      const { host, port, server } = await startEcho(`\n\u0001${letter}`);
      return await announceServer(server, discovery, { host, port, metadata: { zone: letter }, drainMs: 500 });
    };
    await using first = await start("a");
    await using second = await start("b");
    const command = [client.path, `http://127.0.0.1:${server.port}`, "call", "etcd:///rollcall/stock"];
    const caller = new Child(command, { onEnd: onTestFinished });
    const reaches = (names: string) => caller.find((line) => line === names, caller.lines.length);

    await reaches("a b");
    await first.setReady(false);
    await reaches("b");
    await first.setReady(true);
    await reaches("a b");
    await second.stop();
    await reaches("a");
    expect(caller.stdout).not.toContain("error");
    await caller.kill();
  });

  it("registers a server without a prefix, which Rollcall lists with the option folder", async () => {
    assert(etcd && client);
    await using server = await EtcdServer.start(etcd);
    await run([client.path, `http://127.0.0.1:${server.port}`, "add", "stock.rpc", "10.0.0.7:9000"]);
    await using discovery = discoveryAt(`etcd://127.0.0.1:${server.port}/stock?folder=stock.rpc/`);
    expect(await discovery.lookup()).toMatchObject([{ host: "10.0.0.7", port: 9000 }]);
  });
});
