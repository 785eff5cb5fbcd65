import { etcdDiscovery, etcdLease } from "@rollcall/etcd";
import { Etcd3 } from "etcd3";
import { PeerNetwork } from "../../harness/network/peer-network.ts";
import type { ServerLossRow } from "../../harness/registries/server-loss.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { until } from "../../harness/until.ts";

const urlOf = ({ port }: EtcdServer) => `http://127.0.0.1:${port}`;

/** See `watcherGauge` in etcd's `server/storage/mvcc/metrics.go`. */
async function hasWatcher(member: EtcdServer): Promise<boolean> {
  return /^etcd_debugging_mvcc_watcher_total [1-9]/m.test(await (await fetch(`${urlOf(member)}/metrics`)).text());
}

export function threeMembers(program: Program, option: "url" | "client"): ServerLossRow<EtcdServer> {
  return {
    name: `etcd by ${option}`,
    cause: /no leader.*quorum/,
    async start(onEnd) {
      const network = new PeerNetwork(onEnd);
      const members = await EtcdServer.startCluster(program, 3, { front: (port) => network.front(port) });
      for (const member of members) onEnd(() => member.process.kill().then(() => member[Symbol.asyncDispose]()));
      const options = () => {
        if (option === "url") return { service: "orders", url: members.map(urlOf) };
        const client = new Etcd3({ hosts: members.map(urlOf) });
        onEnd(() => client.close());
        return { service: "orders", client };
      };
      let used = -1;
      return {
        discovery: async () => etcdDiscovery(options()),
        lease() {
          // With this number, a shuffle keeps the order. So the lease prefers the member that is lost.
          members.unshift(...members.splice(used, 1));
          return etcdLease({ ...options(), random: () => 0.99 });
        },
        startsStale: true,
        async inUse() {
          await until(async () => {
            used = (await Promise.all(members.map(hasWatcher))).indexOf(true);
            return used >= 0;
          }, "a member has the watch");
          return members[used] as EtcdServer;
        },
        async lose({ process, peerPort }, how) {
          if (how === "killed") await process.kill();
          else if (how === "frozen") process.pause();
          // A member sends its own URL in the header `X-PeerURLs`; see `setPeerURLsHeader` in etcd's `rafthttp/util.go`.
          else network.drops = (port, greeting) => port === peerPort || greeting.includes(`:${peerPort}\r\n`);
        },
        async loseQuorum(inUse) {
          const others = members.filter((member) => member !== inUse);
          await Promise.all(others.map(({ process }) => process.kill()));
          return () => Promise.all(others.map(({ process }) => process.start()));
        },
      };
    },
  };
}
