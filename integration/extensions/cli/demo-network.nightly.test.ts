import { spawnSync } from "node:child_process";
import { describe, expect, it } from "vitest";
import { DemoRun } from "./support/demo-run.ts";

/** Sends one packet to the default multicast interface. */
const STRAY = `require("node:dgram").createSocket("udp4").send("stray", 5353, "224.0.0.251", () => process.exit())`;

/** Shell commands for a network namespace, whose only interface is loopback, which is down. */
const LOOPBACK_ONLY = "ip link set lo up";
const NO_MULTICAST = `${LOOPBACK_ONLY}; echo 0 > /proc/sys/net/ipv4/igmp_max_memberships`;
/** Adds an interface called lan that seems to lead to other machines. */
const WITH_LAN = [
  LOOPBACK_ONLY,
  "ip link add lan type veth peer name wire",
  // Otherwise the kernel sends IPv6 packets of its own.
  "echo 1 > /proc/sys/net/ipv6/conf/lan/disable_ipv6",
  "echo 1 > /proc/sys/net/ipv6/conf/wire/disable_ipv6",
  "ip link set lan up; ip link set wire up",
  "ip addr add 192.0.2.1/24 dev lan; ip route add default dev lan",
].join("; ");

/** Runs the following command line in a temporary network namespace. */
function inNetwork(prepare: string, script = 'exec "$@"'): string[] {
  return ["unshare", "--map-root-user", "--net", "sh", "-c", `set -e; ${prepare}; ${script}`, "sh"];
}

function canHave(prepare: string): boolean {
  const [program, ...args] = [...inNetwork(prepare), "true"] as unknown as [string, ...string[]];
  return spawnSync(program, args).status === 0;
}

describe("the demonstration in a separate network namespace", () => {
  it.skipIf(!canHave(WITH_LAN))("sends nothing beyond the loopback interface", async () => {
    const sent = 'awk \'$1 == "lan:" { print "sent", $11 }\' /proc/net/dev >&2';
    const script = `${sent}; "$@"; ${sent}; "${process.execPath}" -e '${STRAY}'; ${sent}`;
    await using demo = new DemoRun(["--json", "--nodes", "2"], { through: inNetwork(WITH_LAN, script) });
    expect(await demo.exited, demo.stderr).toEqual({ code: 0, signal: null });
    expect(demo.events[0]).toMatchObject({ discovery: { mechanism: "mdns" } });
    const [before, after, control] = [...demo.stderr.matchAll(/^sent (\d+)$/gm)].map(([, packets]) => Number(packets));
    expect(after).toBe(before);
    // The control shows that a packet on that interface would be counted.
    expect(control).toBeGreaterThan(after as number);
  });

  // In the host's network, another program could take the port in between.
  it.skipIf(!canHave(LOOPBACK_ONLY))("starts a replacement at the address of the killed node", async () => {
    const through = inNetwork(LOOPBACK_ONLY);
    await using demo = new DemoRun(["--json", "--nodes", "2", "--discovery", "file"], { through });
    expect(await demo.exited, demo.stdout + demo.stderr).toEqual({ code: 0, signal: null });
    const listening = demo.events.filter(({ event }) => event === "listening");
    const killed = demo.events.find(({ event }) => event === "killed");
    const victim = listening.find(({ node }) => node === killed?.node);
    const replacement = listening.at(-1);
    expect(replacement?.address).toBe(victim?.address);
    expect(replacement?.incarnation).not.toBe(victim?.incarnation);
  });

  it.skipIf(!canHave(NO_MULTICAST))("uses a file if multicast does not work, and says so", async () => {
    await using demo = new DemoRun(["--json", "--nodes", "2"], { through: inNetwork(NO_MULTICAST) });
    expect(await demo.exited, demo.stderr).toEqual({ code: 0, signal: null });
    const [opening, note] = demo.events;
    expect(opening).toMatchObject({ event: "opening", discovery: { mechanism: "file" } });
    expect(note).toMatchObject({ event: "note", text: expect.stringMatching(/^Multicast does not work/) });
  });

  it.skipIf(!canHave(NO_MULTICAST))("fails if multicast does not work and --discovery mdns is given", async () => {
    await using demo = new DemoRun(["--discovery", "mdns"], { through: inNetwork(NO_MULTICAST) });
    expect(await demo.exited).toEqual({ code: 1, signal: null });
    expect(demo.stderr).toMatch(/^rollcall demo: Multicast does not work .*--discovery file/);
  });

  it.skipIf(!canHave("true"))("fails where nodes cannot reach each other, and shows why each thinks so", async () => {
    const through = inNetwork("true");
    await using demo = new DemoRun(["--nodes", "2", "--step-timeout", "2"], { through });
    expect(await demo.exited).toEqual({ code: 1, signal: null });
    expect(demo.stdout).toMatch(/✗ failed after 2\.\d\d s\. Missing:\n +- A sees itself joining, not up\n/);
    for (const node of ["A", "B"]) expect(demo.stdout).toMatch(new RegExp(`  ${node}  explains its state:\\n`));
    expect(demo.stdout).toMatch(/^ +joining +UNREACHABLE: 1 of 1 endpoint failed .*ENETUNREACH/m);
    expect(demo.stdout).toMatch(/^Failed: 1 of 8 steps/m);
  });
});
