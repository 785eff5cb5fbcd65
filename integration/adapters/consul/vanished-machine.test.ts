import { expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { Ethernet } from "../../harness/network/namespaces.ts";
import { filter, findFaultyNetworks } from "../../harness/network/site.ts";
import { ClientProcess } from "../../harness/registries/client-process.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { run } from "../../harness/servers/run.ts";
import { ServerProcess } from "../../harness/servers/server-process.ts";
import { until } from "../../harness/until.ts";
import { consul } from "./program.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const AGENT = "10.1.0.1";
/** Much longer than this test waits, so that only TCP can detect the loss. */
const LONG_MS = 600_000;

it.skipIf(!consul || !namespaces)(
  "TCP keep-alive detects the loss of Consul's machine long before the time-out of a query",
  async ({ onTestFinished }) => {
    const network = await Ethernet.create(onTestFinished);
    const [there, here] = [await network.addHost(`${AGENT}/24`), await network.addHost("10.1.0.2/24")];
    const agent = await ServerProcess.start("consul", () => ({
      command: [...there.prefix, (consul as Program).path, "agent", "-dev", "-bind=127.0.0.1", "-client=0.0.0.0"],
      ready: (child) => child.find((line) => line.includes("Synced node info"), 0),
    }));
    onTestFinished(() => agent[Symbol.asyncDispose]());
    const options = { service: "orders", url: `http://${AGENT}:8500`, waitMs: LONG_MS, timeoutMs: LONG_MS };
    const setup = { module: "@rollcall/consul", factory: "consulDiscovery", options };
    const client = new ClientProcess(setup, here.processOptions);
    await client.lists([]);

    // The second query is pending there, after two queries about the permissions of the token. While data is
    // unacknowledged, TCP retransmits it instead of sending keep-alive probes.
    const connection = () => run([...here.prefix, "ss", "-tni"]);
    const hasArrived = async () => /data_segs_out:4\b(?!.*unacked)/.test(await connection());
    await until(hasArrived, "the query has arrived");
    await filter(here, [`ip saddr ${AGENT} drop`]);

    expect(await client.noticesTrouble()).toBe("UNAVAILABLE");
  },
);
