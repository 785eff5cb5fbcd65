import { fileURLToPath } from "node:url";
import type { DnsDiscoveryOptions } from "@rollcall/dns";
import { describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import type { Cleanup } from "../../harness/cleanup.ts";
import { Ethernet, findNamespaces, Host } from "../../harness/network/namespaces.ts";
import { NodeProcess } from "../../harness/processes/node-process.ts";
import { ClientProcess } from "../../harness/registries/client-process.ts";
import { run } from "../../harness/servers/run.ts";

const namespaces = await findServer("network-namespaces", findNamespaces);
const NAME_SERVER = fileURLToPath(new URL("programs/name-server.ts", import.meta.url));
const INSTANCE = "10.77.0.1";
const SERVER = "10.1.0.1";
/** An address without a server and without a route. */
const NOWHERE = "fd00:77::53";
const LIMIT_MS = 300_000;

/** A name server on a machine of a network, and a machine that is not connected to it yet. */
async function begin(onEnd: Cleanup, preferTcp: boolean) {
  const network = await Ethernet.create(onEnd);
  const [there, here] = [await network.addHost(`${SERVER}/24`), await Host.create(onEnd)];
  const start = async () => {
    const server = new NodeProcess(NAME_SERVER, { ...there.processOptions, args: [INSTANCE, SERVER] });
    await server.line((line) => line === "ready");
    return server;
  };
  const visit = (...servers: string[]) => {
    const options: DnsDiscoveryOptions = {
      ...{ name: "orders.example", port: 7337, type: "A", preferTcp, url: servers },
      ...{ minPollMs: 100, maxPollMs: 200 },
    };
    return new ClientProcess({ module: "@rollcall/dns", factory: "dnsDiscovery", options }, here.processOptions);
  };
  return { here, start, visit, connect: () => here.attach(network, "10.1.0.2/24") };
}

/** Every case has to give the full listing or an error with the reason, never an empty listing. */
describe.skipIf(!namespaces).each([false, true])(
  "dns with preferTcp %s, when the network fails",
  { concurrent: true, timeout: LIMIT_MS },
  (preferTcp) => {
    it("fails without a route to any server, and recovers when there is one", async ({ onTestFinished }) => {
      const { start, visit, connect } = await begin(onTestFinished, preferTcp);
      await start();
      const client = visit(NOWHERE, SERVER);
      expect(await client.noticesTrouble()).toBe("UNAVAILABLE");
      await connect();
      await client.lists([INSTANCE]);
      expect(client.hasListedNothing).toBe(false);
    });

    it.skipIf(preferTcp)("lists the addresses in the hosts file if DNS has none", async ({ onTestFinished }) => {
      const { here, start, connect } = await begin(onTestFinished, preferTcp);
      await Promise.all([start(), connect()]);
      // The server has no AAAA records. `ip netns exec` gives the shell its own mounts.
      const script = `set -e; folder=$(mktemp -d); trap 'rm -r $folder' EXIT
        printf 'fd00::1 a Orders.Example # first\\r\\nfd00::2 orders.example\\n10.0.0.3 orders.example\\n' > $folder/hosts
        echo 'nameserver ${SERVER}' > $folder/resolv.conf
        mount --bind $folder/hosts /etc/hosts; "$0" --input-type=module -e "$1" $folder/resolv.conf`;
      const program = `import { dnsDiscovery } from "@rollcall/dns";
        const options = { name: "orders.example", port: 7337, type: "AAAA", resolvConf: process.argv[1] };
        console.log((await dnsDiscovery(options).lookup()).map(({ host }) => host).join());`;
      expect(await run([...here.prefix, "sh", "-c", script, process.execPath, program])).toBe("fd00::1,fd00::2\n");
    });

    it("skips a server whose address family the machine does not have", async ({ onTestFinished }) => {
      const { start, visit, connect } = await begin(onTestFinished, preferTcp);
      await Promise.all([start(), connect()]);
      const client = visit(NOWHERE, "fe80::53%gone0", SERVER);
      await client.lists([INSTANCE]);
      expect(client.lines.join("\n")).not.toMatch(/trouble|"ids":\[\]/);
    });

    it("keeps the listing while the network interface is down", async ({ onTestFinished }) => {
      const { here, start, visit, connect } = await begin(onTestFinished, preferTcp);
      const [name] = await Promise.all([connect(), start()]);
      const client = visit(SERVER);
      await client.lists([INSTANCE]);
      await here.ip("link", "set", name, "down");
      expect(["UNAVAILABLE", "TIMED_OUT"]).toContain(await client.noticesTrouble());
      await here.ip("link", "set", name, "up");
      await client.lists([INSTANCE]);
      expect(client.hasListedNothing).toBe(false);
    });

    it.for([
      ["does not respond", "SIGSTOP", "TIMED_OUT"],
      ["has ended, so that its machine rejects queries", "SIGKILL", "UNAVAILABLE"],
    ] as const)("keeps the listing if the server %s", async ([, signal, code], { onTestFinished }) => {
      const { start, visit, connect } = await begin(onTestFinished, preferTcp);
      const [server] = await Promise.all([start(), connect()]);
      const client = visit(SERVER);
      await client.lists([INSTANCE]);
      server.signal(signal);
      expect(await client.noticesTrouble()).toBe(code);
      await server.kill();
      await start();
      await client.lists([INSTANCE]);
      expect(client.hasListedNothing).toBe(false);
    });
  },
);
