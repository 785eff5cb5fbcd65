import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { describe, expect, it } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { findNamespaces, type Host } from "../../harness/network/namespaces.ts";
import { run } from "../../harness/servers/run.ts";
import { Place } from "./support/place.ts";

const namespaces = await findServer("network-namespaces", findNamespaces);

const PROGRAM = `
  import { ClusterSystem } from "@rollcall/cluster";
  import { inMemoryDiscovery } from "@rollcall/core";
  const { host, listed, registry } = JSON.parse(process.argv[2]);
  const starting = ClusterSystem.start("orders", (settings) => {
    settings.node.host = host;
    const addressHints = () => ({ registryHosts: [registry] });
    Object.assign(settings, { insecure: true, discovery: { ...inMemoryDiscovery(listed), addressHints } });
  });
  const system = await starting.catch(({ code, message }) => console.log(code, message));
  if (system) console.log(system.cluster.self.host, system.cluster.explain().address.rule);
  await system?.shutdown();`;

async function chosen(place: Place, { prefix }: Host, host: unknown, clues = {}): Promise<string> {
  const file = join(place.folder, "main.mjs");
  writeFileSync(file, PROGRAM);
  return (await run([...prefix, process.execPath, file, JSON.stringify({ host, ...clues })])).trim();
}

describe.skipIf(!namespaces)("an automatic host on a real machine", () => {
  it("is refused with two equal interfaces, and found by subnet, interface or family", async ({ onTestFinished }) => {
    const place = new Place(onTestFinished);
    const host = await place.host({ a: "10.1.0.7/24", b: "10.2.0.7/24", c: "fd00::7/64" });
    expect(await chosen(place, host, "auto")).toMatch(/^NO_ADDRESS .*10.1.0.7 \(net0\), 10.2.0.7 \(net1\), fd00::7/);
    expect(await chosen(place, host, { subnet: "10.2.0.0/16" })).toBe("10.2.0.7 only");
    expect(await chosen(place, host, { interface: "net0" })).toBe("10.1.0.7 only");
    expect(await chosen(place, host, { family: 6 })).toBe("fd00::7 only");
  });

  it.for(["10.1.0.100/32", "10.1.0.100/24"])("is not the floating IP %s", async (floating, { onTestFinished }) => {
    const place = new Place(onTestFinished);
    const host = await place.host({ a: "10.1.0.7/24" });
    await host.ip("address", "add", floating, "dev", "net0");
    expect(await chosen(place, host, "auto")).toBe("10.1.0.7 only");
    expect(await chosen(place, host, "auto", { registry: "10.1.0.100" })).toBe("10.1.0.7 route");
  });

  // `use_tempaddr` in the kernel's Documentation/networking/ip-sysctl.rst.
  it("is the stable IPv6 address although the kernel prefers a temporary one", async ({ onTestFinished }) => {
    const place = new Place(onTestFinished);
    const host = await place.host({ a: "10.1.0.7/24" });
    await run([...host.prefix, "sh", "-c", "echo 2 > /proc/sys/net/ipv6/conf/net0/use_tempaddr"]);
    await host.ip("address", "add", "2001:db8::7/64", "dev", "net0", "mngtmpaddr", "nodad");
    await expect.poll(() => host.ip("address", "show", "temporary", "-tentative")).toContain("2001:db8::");
    expect(await chosen(place, host, "auto", { listed: ["[2001:db8::8]:7337"] })).toBe("2001:db8::7 route");
  });
});
