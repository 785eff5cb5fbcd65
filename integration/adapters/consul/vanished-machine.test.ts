import { expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { ClientProcess } from "../../harness/registries/client-process.ts";
import { until } from "../../harness/registries/registry-fixture.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { run } from "../../harness/servers/run.ts";
import { ServerProcess } from "../../harness/servers/server-process.ts";
import { IN_TIME_MS } from "../../harness/timeouts.ts";
import { filter, findFaultyNetworks } from "../../system/failure/support/site.ts";
import { Ethernet, Host } from "../mdns/support/namespaces.ts";
import { consul } from "./program.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const AGENT = "10.1.0.1";
/** Much longer than this test waits, so that only TCP can detect the loss. */
const LONG_MS = 600_000;

it.skipIf(!consul || !namespaces)(
  "TCP keep-alive detects the loss of Consul's machine long before the time-out of a query",
  async ({ onTestFinished }) => {
    const network = await Ethernet.create();
    onTestFinished(() => network[Symbol.asyncDispose]());
    const host = async (address: string) => {
      const made = await Host.create();
      onTestFinished(() => made[Symbol.asyncDispose]());
      await made.attach(network, `${address}/24`);
      return made;
    };
    const [there, here] = [await host(AGENT), await host("10.1.0.2")];
    const agent = await ServerProcess.start("consul", () => ({
      command: [...there.prefix, (consul as Program).path, "agent", "-dev", "-bind=127.0.0.1", "-client=0.0.0.0"],
      ready: (child) => child.find((line) => line.includes("Synced node info"), 0),
    }));
    onTestFinished(() => agent[Symbol.asyncDispose]());
    const options = { service: "orders", url: `http://${AGENT}:8500`, waitMs: LONG_MS, timeoutMs: LONG_MS };
    const client = new ClientProcess({ module: "@rollcall/consul", factory: "consulDiscovery", options }, here.prefix);
    onTestFinished(() => client.kill());
    await client.lists([]);

    // The second query is pending there, after two queries about the permissions of the token. While data is
    // unacknowledged, TCP retransmits it instead of sending keep-alive probes.
    const connection = () => run([...here.prefix, "ss", "-tni"]);
    const hasArrived = async () => /data_segs_out:4\b(?!.*unacked)/.test(await connection());
    await until(hasArrived, () => "the query has arrived", IN_TIME_MS);
    await filter(here, [`ip saddr ${AGENT} drop`]);

    expect(await client.noticesTrouble()).toBe("UNAVAILABLE");
  },
);
