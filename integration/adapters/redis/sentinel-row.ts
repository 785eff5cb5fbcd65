import { randomUUID } from "node:crypto";
import { mkdirSync, readFileSync, rmSync, writeFileSync } from "node:fs";
import { examplesIn } from "../../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../../scripts/lib/workspace.ts";
import { PeerNetwork } from "../../harness/network/peer-network.ts";
import type { ServerLossRow } from "../../harness/registries/server-loss.ts";
import type { Redis, RedisServer } from "../../harness/servers/redis.ts";
import { ask, startServer, untilItSays } from "./deployments.ts";

const MARKERS = { ioredis: "  sentinels,", "node-redis": "createSentinel" };

/** A primary, two replicas and three Sentinels, with the very client that the adapter's README shows. */
export function sentinelRow(program: Redis, library: keyof typeof MARKERS): ServerLossRow<RedisServer> {
  const examples = examplesIn(readFileSync(`${REPOSITORY}/adapters/redis/README.md`, "utf8"));
  const code =
    examples.find(({ code }) => code.includes(MARKERS[library]))?.code.replace("orders-cluster", "orders") ?? "";
  const folder = `${REPOSITORY}/integration/.cache/guide`;
  mkdirSync(folder, { recursive: true });
  return {
    name: `Sentinel with ${library}`,
    cause: /no primary.*quorum/,
    async start(onEnd) {
      const network = new PeerNetwork(onEnd);
      const common = ["repl-diskless-sync-delay 0"];
      const primary = await startServer(program, onEnd, common);
      const port = await network.front(primary.port);
      const startReplica = () => startServer(program, onEnd, [...common, `replicaof 127.0.0.1 ${port}`]);
      for (const replica of await Promise.all([startReplica(), startReplica()])) {
        await untilItSays(replica, "INFO replication", /master_link_status:up/);
      }
      const settings = [`sentinel monitor main 127.0.0.1 ${port} 2`, "sentinel failover-timeout main 5000"];
      const startSentinel = () => startServer(program, onEnd, settings, { isSentinel: true });
      const sentinels = await Promise.all([startSentinel(), startSentinel(), startSentinel()]);
      for (const each of sentinels) await untilItSays(each, "INFO sentinel", /status=ok,.*slaves=2,sentinels=3/);
      const addresses = JSON.stringify(sentinels.map(({ port }) => ({ host: "127.0.0.1", port })));
      // Only just before the fault, because a busy start could otherwise replace the primary.
      const hastenFailover = async () => {
        for (const each of sentinels) {
          await ask(each, "SENTINEL", "SET", "main", "down-after-milliseconds", 3000);
          await untilItSays(each, "INFO sentinel", new RegExp(`status=ok,address=127.0.0.1:${port},`));
        }
      };
      return {
        async discovery() {
          const file = `${folder}/sentinel-${randomUUID()}.ts`;
          writeFileSync(file, code.replace(/(?<=const sentinels = ).*/, addresses).replaceAll("console.warn", "void "));
          const { client, close, discovery } = await import(file).finally(() => rmSync(file));
          onEnd(() => void (library === "ioredis" ? close() : client.destroy()));
          return discovery;
        },
        inUse: async () => primary,
        async lose(_, how) {
          await hastenFailover();
          // Both libraries use the first Sentinel, so it is killed or frozen with the primary.
          const lost = [primary.process, sentinels[0].process];
          if (how === "killed") await Promise.all(lost.map((process) => process.kill()));
          else if (how === "frozen") for (const process of lost) process.pause();
          // See `sentinelSetClientName` in Redis's `sentinel.c`, and `syncWithMaster` in `replication.c`.
          else network.drops = (_, greeting) => /sentinel-\w+-(cmd|pubsub)|REPLCONF/.test(greeting);
        },
        async loseQuorum() {
          await hastenFailover();
          const others = sentinels.slice(1);
          await Promise.all([...others, primary].map(({ process }) => process.kill()));
          return () => Promise.all(others.map(({ process }) => process.start()));
        },
      };
    },
  };
}
