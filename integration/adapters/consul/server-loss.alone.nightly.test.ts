import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { consulDiscovery, consulLease } from "@rollcall/consul";
import { describe, expect, it } from "vitest";
import { consulConfiguration } from "../../../packages/cli/src/demo/registry/launch.ts";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { type Cleanup, temporaryFolder } from "../../harness/cleanup.ts";
import { addressOf, findFaultyNetworks, Site } from "../../harness/network/site.ts";
import { idOf } from "../../harness/registries/numbers.ts";
import { RecordingSubscriber } from "../../harness/registries/recording-subscriber.ts";
import { type ReplicatedRegistry, serverLoss } from "../../harness/registries/server-loss.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { answers, ServerProcess } from "../../harness/servers/server-process.ts";
import { until } from "../../harness/until.ts";
import { consul } from "./program.ts";

const SERVERS = [1, 2, 3];
const AGENT = 4;
/** The limit of `serverLoss` for a change or a report. */
const PROMISED_MS = 45_000;
const namespaces = await findServer("network-namespaces", findFaultyNetworks);

/** Each machine has its own network. The test reaches its HTTP interface through a socket in the file system. */
async function startAgent(site: Site, number: number, onEnd: Cleanup) {
  const url = `unix://${join(temporaryFolder("consul", onEnd), "http")}`;
  const process = await ServerProcess.start("consul", async (folder) => {
    const config = {
      ...consulConfiguration({}),
      ...(number !== AGENT && { server: true, bootstrap_expect: 3, performance: { raft_multiplier: 2 } }),
      node_name: `machine-${number}`,
      data_dir: join(folder, "data"),
      bind_addr: addressOf(number),
      addresses: { http: url },
      retry_join: SERVERS.map(addressOf),
      retry_interval: "200ms",
      connect: { enabled: false },
      log_level: "TRACE",
    };
    const file = join(folder, "config.json");
    await writeFile(file, JSON.stringify(config));
    const listsAllServers = async () => {
      await using servers = consulDiscovery({ service: "consul", url });
      if ((await servers.lookup()).length < SERVERS.length) throw new Error("A server is missing");
    };
    return {
      command: [...site.machine(number).prefix, (consul as Program).path, "agent", `-config-file=${file}`],
      ready: (_, signal) => answers(listsAllServers, signal),
    };
  });
  onEnd(() => process.kill().then(() => process[Symbol.asyncDispose]()));
  return { number, process, url };
}

type Agent = Awaited<ReturnType<typeof startAgent>>;

async function start(hasAgent: boolean, onEnd: Cleanup): Promise<ReplicatedRegistry<Agent>> {
  const site = await Site.create(AGENT, onEnd);
  const servers = await Promise.all(SERVERS.map((number) => startAgent(site, number, onEnd)));
  const url = hasAgent ? (await startAgent(site, AGENT, onEnd)).url : servers.map((server) => server.url);
  // An agent streams the changes of a service from one server, which logs that.
  const streams = ({ process }: Agent) => process.lines.some((line) => /new subscription.*orders/.test(line));
  return {
    discovery: async () => consulDiscovery({ service: "orders", url, register: hasAgent ? "agent" : "catalog" }),
    ...(!hasAgent && { lease: () => consulLease({ service: "orders", url }) }),
    startsStale: true,
    async inUse() {
      if (hasAgent) await until(() => servers.some(streams), "a server streams to the agent");
      return (hasAgent ? servers.find(streams) : servers[0]) as Agent;
    },
    async lose({ number, process }, how) {
      if (how === "killed") await process.kill();
      else if (how === "frozen") process.pause();
      else
        await site.cut(
          [number],
          SERVERS.filter((other) => other !== number),
        );
    },
    async loseQuorum(inUse) {
      const lost = servers.filter((server) => server !== inUse);
      await Promise.all(lost.map(({ process }) => process.kill()));
      return () => Promise.all(lost.map(({ process }) => process.start()));
    },
  };
}

describe.skipIf(!consul || !namespaces)("in network namespaces,", () => {
  const cause = /has no leader|No cluster leader/;
  serverLoss({ name: "Consul with an agent", cause, start: (onEnd) => start(true, onEnd) }, [
    "killed",
    "frozen",
    "no quorum",
  ]);
  serverLoss({ name: "Consul without an agent", cause, start: (onEnd) => start(false, onEnd) });

  // A follower that is cut off holds each request that it has forwarded to the leader for about 35 s, also a registration.
  // The agent's stream stays with that server, so the blocking queries of any client miss the change.
  it("Consul with an agent whose server is cut off reports a delayed registration, and then delivers the change", {
    timeout: 400_000,
  }, async ({ onTestFinished }) => {
    const registry = await start(true, onTestFinished);
    await using watching = await registry.discovery();
    await using announcing = await registry.discovery();
    await using watcher = new RecordingSubscriber(watching, { noticeMs: PROMISED_MS, recoveryMs: PROMISED_MS });
    const reports: string[] = [];
    const add = async (number: number) => {
      const instance = { host: `10.77.0.${number}`, port: 7337, id: idOf(number) };
      const announce = async () =>
        announcing.announce?.(instance, { report() {} }).catch(({ code }) => void reports.push(code));
      await expect.poll(announce, { interval: 500 }).toBeDefined();
      await watcher.lists([1, 2, 3].slice(0, number), PROMISED_MS);
    };
    const server = await registry.inUse();
    await add(1);

    reports.length = 0;
    await registry.lose(server, "cut off");
    // The agent may send registrations to another server than the one that streams.
    const isNoticed = () => reports.length > 0 || watcher.ids.includes(idOf(2));
    await Promise.all([add(2), until(isNoticed, "the change is listed, or its delay is reported", PROMISED_MS)]);
    await add(3);
    for (const code of reports) expect(["TIMED_OUT", "UNAVAILABLE"]).toContain(code);
    expect(watcher.dropped([1]), String(watcher)).toEqual([]);
  });
});
