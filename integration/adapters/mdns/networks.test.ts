import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { Ethernet, findNamespaces, Host } from "../../harness/network/namespaces.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { run } from "../../harness/servers/run.ts";
import { MdnsProcess } from "./support/mdns-process.ts";

const namespaces = await findServer("network-namespaces", findNamespaces);
const program = (name: string) => fileURLToPath(new URL(`programs/${name}.ts`, import.meta.url));

const ethernet = () => Ethernet.create(onTestFinished);

/** Every case has to give the full listing or an error with the reason, never an empty listing. */
describe.skipIf(namespaces === undefined)("mdns, when the network fails", () => {
  it("a subscription fails without a network, and recovers when there is one", async () => {
    const network = await ethernet();
    new MdnsProcess(await network.addHost("10.1.0.1/24"), { host: "0.0.0.0", port: 7001, id: "one" });
    const machine = await Host.create(onTestFinished);
    const browser = new MdnsProcess(machine);
    await browser.is("retrying");
    await machine.attach(network, "10.1.0.2/24");
    await browser.lists(1);
    expect(browser.hasListedNothing).toBe(false);
  });

  it("the last listing stays when one of two networks fails, and the other has no instances", async () => {
    const [network, other] = [await ethernet(), await ethernet()];
    new MdnsProcess(await network.addHost("10.1.0.1/24"), { host: "0.0.0.0", port: 7001, id: "one" });
    const machine = await network.addHost("10.1.0.2/24");
    await machine.attach(other, "10.2.0.2/24");
    const browser = new MdnsProcess(machine, { host: "10.1.0.2", port: 7002, id: "two" });
    await browser.lists(2);
    await machine.ip("link", "set", "net0", "down");
    // A new instance on the other network causes a listing, which proves that the browser has checked its interfaces.
    const late = new MdnsProcess(await other.addHost("10.2.0.3/24"), { host: "0.0.0.0", port: 7003, id: "three" });
    await late.announced();
    expect((await browser.lists()).map(({ id }) => id)).toEqual(["three", "two"]);
    expect(browser.hasListedNothing).toBe(false);
  });

  it("queries are only answered if they come from the local link", async () => {
    const [inside, outside] = [await ethernet(), await ethernet()];
    const machine = await inside.addHost("10.1.0.1/24");
    const router = await inside.addHost("10.1.0.254/24");
    await router.attach(outside, "10.2.0.254/24");
    await run([...router.prefix, "sh", "-c", "echo 1 > /proc/sys/net/ipv4/ip_forward"]);
    const [neighbour, outsider] = [await inside.addHost("10.1.0.2/24"), await outside.addHost("10.2.0.2/24")];
    await machine.ip("route", "add", "default", "via", "10.1.0.254");
    await outsider.ip("route", "add", "default", "via", "10.2.0.254");
    // A unicast packet reaches only one of the sockets on the port. Without browsing, that is the announcement's.
    await new MdnsProcess(machine, { host: "0.0.0.0", port: 7001 }, {}, { isSilent: true }).announced();
    const ask = async ({ prefix }: Host) =>
      JSON.parse(await run([...prefix, process.execPath, program("ask"), "10.1.0.1", "orders"])).answers;
    expect(await ask(neighbour)).toBeGreaterThan(0);
    expect(await ask(outsider)).toBe(0);
  });

  it("workers of node:cluster use separate sockets and keep running", async () => {
    const network = await ethernet();
    const { prefix } = await network.addHost("10.1.0.1/24");
    const workers = startProgram(program("workers"), { prefix });
    for (const id of ["one", "two"]) await workers.find((line) => line === `{"id":"${id}","ids":["one","two"]}`, 0);
    expect(workers.lines.filter((line) => line.includes("exited"))).toEqual([]);
  });
});
