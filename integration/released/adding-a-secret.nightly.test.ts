import { fileURLToPath } from "node:url";
import { expect, it } from "vitest";
import { findServer } from "../../scripts/lib/server-report.ts";
import { findNamespaces } from "../harness/network/namespaces.ts";
import { addressOf, Site } from "../harness/network/site.ts";
import { NodeProcess } from "../harness/processes/node-process.ts";
import { numbersTo } from "../harness/registries/numbers.ts";
import { EtcdServer, findEtcd } from "../harness/servers/etcd.ts";
import type { Program } from "../harness/servers/find-program.ts";
import { until } from "../harness/until.ts";
import type { CountersHandlers } from "./programs/counters.ts";
import { LAST_RELEASE } from "./releases.ts";
import { findRelease, type Packages, TODAY } from "./support/released-packages.ts";

const PROGRAM = fileURLToPath(new URL("programs/counters.ts", import.meta.url));
const SECRET = "c2VjcmV0IG9mIGEgdGVzdCBhbmQgbm9ib2R5IGVsc2U=";
const PLACEHOLDER = `\${ROLLCALL_SECRET}`;

const namespaces = await findServer("network-namespaces", findNamespaces);
const etcd = await findServer("etcd", () => findEtcd("any"));
const release = await findRelease(LAST_RELEASE);

it.skipIf(!namespaces || !etcd).for([
  { has: "no secret", before: {}, step: { ROLLCALL_SECRET: SECRET, ROLLCALL_TRANSITION: "secret" } },
  {
    has: "a placeholder as its secret",
    before: { ROLLCALL_SECRET: PLACEHOLDER },
    step: { ROLLCALL_SECRET: `${PLACEHOLDER},${SECRET}` },
  },
])(
  `a cluster of ${LAST_RELEASE} with $has follows the changelog, and no call fails or is lost`,
  { timeout: 300_000 },
  async ({ before, step }, { onTestFinished }) => {
    const site = await Site.create(5, onTestFinished);
    const machine = { prefix: site.machine(5).prefix, address: addressOf(5) };
    const server = await EtcdServer.start(etcd as Program, { machine });
    onTestFinished(() => server[Symbol.asyncDispose]());
    const setup = { url: `http://${machine.address}:${server.port}` };
    let started = 0;
    const start = ({ folder }: Packages, env: NodeJS.ProcessEnv) => {
      const { processOptions } = site.machine(1 + (started++ % 4));
      const options = { ...processOptions, packages: folder, setup, env, serves: true };
      return new NodeProcess<never, CountersHandlers>(PROGRAM, options);
    };
    const nodes = [1, 2, 3].map(() => start(release, before));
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

    const unchanged = start(TODAY, before);
    expect([(await unchanged.exited).code, unchanged.stderr]).toEqual([1, expect.stringContaining("INSECURE")]);
    started--;
    for (const env of [step, { ROLLCALL_SECRET: SECRET }].flatMap((each) => [each, each, each])) {
      nodes.push(start(TODAY, env));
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
    console.log(`The nodes made ${results.length} calls.`);
  },
);
