import { natsDiscovery } from "@rollcall/nats";
import { it } from "vitest";
import type { Cleanup } from "../../harness/cleanup.ts";
import { PeerNetwork } from "../../harness/network/peer-network.ts";
import { freePort } from "../../harness/ports.ts";
import { type ReplicatedRegistry, serverLoss } from "../../harness/registries/server-loss.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { NatsServer } from "../../harness/servers/nats.ts";
import { newNats } from "./versions.ts";

async function start(onEnd: Cleanup): Promise<ReplicatedRegistry<NatsServer>> {
  const network = new PeerNetwork(onEnd);
  const ports = await Promise.all([freePort(), freePort(), freePort()]);
  const fronts = await Promise.all(ports.map((port) => network.front(port)));
  const startServer = async (index: number) => {
    const routes = fronts.toSpliced(index, 1).map((port) => `"nats://127.0.0.1:${port}"`);
    const addresses = `listen: "127.0.0.1:${ports[index]}", advertise: "127.0.0.1:${fronts[index]}"`;
    const cluster = `cluster { name: test, ${addresses}, compression: off, routes: [${routes}] }`;
    const server = await NatsServer.start(newNats.program as Program, `server_name: server-${index}\n${cluster}`);
    onEnd(() => server[Symbol.asyncDispose]());
    return server;
  };
  const servers = await Promise.all([startServer(0), startServer(1), startServer(2)]);
  const url = servers.map(({ port }) => `127.0.0.1:${port}`);
  // With these numbers, a shuffle keeps the order. So the watcher uses the first server, and the announcers take turns.
  const random = () => 0.7 + 0.3 * Math.random();
  return {
    async discovery() {
      const discovery = natsDiscovery({ service: "orders", url: [...url], random });
      url.push(url.shift() as string);
      return discovery;
    },
    inUse: async () => servers[0],
    async lose({ process }, how) {
      if (how === "killed") await process.kill();
      else if (how === "frozen") process.pause();
      // Each side of a route sends its name in INFO; see "NATS Cluster Protocol" in the documentation of NATS.
      else network.drops = (port, greeting) => port === fronts[0] || /server-\d/.exec(greeting)?.[0] === "server-0";
    },
    async loseQuorum() {
      const lost = servers.slice(0, 2);
      await Promise.all(lost.map(({ process }) => process.kill()));
      return () => Promise.all(lost.map(({ process }) => process.start()));
    },
  };
}

// Core NATS has no quorum.
if (newNats.program) serverLoss({ name: "NATS", start, cause: undefined });
else it.skip("NATS loses a server");
