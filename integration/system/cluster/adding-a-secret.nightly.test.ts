import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { findNamespaces } from "../../harness/network/namespaces.ts";
import { addressOf, Site } from "../../harness/network/site.ts";
import { NodeProcess } from "../../harness/processes/node-process.ts";
import { numbersTo } from "../../harness/registries/numbers.ts";
import { EtcdServer, findEtcd } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { until } from "../../harness/until.ts";
import type { CountersHandlers, CountersSetup } from "./programs/counters.ts";

const PROGRAM = fileURLToPath(new URL("programs/counters.ts", import.meta.url));
const SECRET = "c2VjcmV0IG9mIGEgdGVzdCBhbmQgbm9ib2R5IGVsc2U=";

const namespaces = await findServer("network-namespaces", findNamespaces);
const etcd = await findServer("etcd", () => findEtcd("any"));

it.skipIf(!namespaces || !etcd)(
  "two rolling restarts add a secret with ROLLCALL_TRANSITION, and no call fails or is lost",
  { timeout: 300_000 },
  async ({ onTestFinished }) => {
    const site = await Site.create(5, onTestFinished);
    const machine = { prefix: site.machine(5).prefix, address: addressOf(5) };
    const server = await EtcdServer.start(etcd as Program, { machine });
    onTestFinished(() => server[Symbol.asyncDispose]());
    const url = `http://${machine.address}:${server.port}`;
    let started = 0;
    const start = (env: NodeJS.ProcessEnv, insecure = false) => {
      const { processOptions } = site.machine(1 + (started++ % 4));
      const setup: CountersSetup = { url, insecure };
      return new NodeProcess<never, CountersHandlers>(PROGRAM, { ...processOptions, setup, env, serves: true });
    };
    const nodes = [1, 2, 3].map(() => start({}, true));
    const untilAllHaveCalled = async () => {
      for (const node of nodes) {
        const calls = await node.ask("calls");
        await until(async () => (await node.ask("calls")) > calls + 30, `the calls go on. ${node}`);
      }
    };
    const results: string[] = [];
    const removeOldest = async () => {
      const [oldest] = nodes.splice(0, 1);
      results.push(...((await oldest?.ask("leave")) ?? []));
      await oldest?.kill();
    };
    await untilAllHaveCalled();

    const steps = [{ ROLLCALL_SECRET: SECRET, ROLLCALL_TRANSITION: "secret" }, { ROLLCALL_SECRET: SECRET }];
    for (const env of steps.flatMap((each) => [each, each, each])) {
      nodes.push(start(env));
      await untilAllHaveCalled();
      await removeOldest();
      await untilAllHaveCalled();
    }
    for (const node of nodes) expect(await node.ask("requires")).toEqual(["secret"]);
    while (nodes.length > 0) await removeOldest();

    for (const key of "abcdef") {
      const ofKey = results.filter((result) => result.startsWith(key));
      const expected = numbersTo(ofKey.length).map((count) => `${key} ${count}`);
      expect(ofKey.sort()).toEqual(expected.sort());
    }
  },
);
