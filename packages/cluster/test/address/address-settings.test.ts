import { type ClusterSettings, ClusterSystem, quietLogger } from "@rollcall/cluster";
import { defineDiscovery } from "@rollcall/core";
import { describe, expect, it } from "vitest";

const start = (node: object, more: Partial<ClusterSettings> = {}) =>
  ClusterSystem.start("test", (settings) => {
    Object.assign(settings, { logger: quietLogger, ...more });
    Object.assign(settings.node, { port: 0, ...node });
  });

describe("the address in the settings", () => {
  it("may have ports as an environment variable gives them", async () => {
    await using system = await start({ port: " 31337\n", bindPort: "0" });
    expect(system.cluster.self.port).toBe(31_337);
    expect(system.cluster.explain().address).toMatchObject({ advertised: "127.0.0.1:31337", rule: "setting" });
  });

  it.each([{ subnet: "127.0.0.1/32" }, "127.0.0.1/32"])("may be the subnet %j", async (host) => {
    await using system = await start({ host });
    expect(system.cluster.explain().address).toMatchObject({ rule: "only", advertised: system.cluster.self.address });
    expect(system.cluster.self.host).toBe("127.0.0.1");
  });

  it("needs a secret if a port mapping makes the node listen on all addresses", async () => {
    const addressHints = () => ({ host: "192.0.2.7", port: 31_337 });
    const discovery = defineDiscovery({ name: "mapped", lookup: async () => [], addressHints });
    await expect(start({ host: "auto" }, { discovery })).rejects.toMatchObject({
      code: "INSECURE",
      message: expect.stringContaining("0.0.0.0"),
    });
  });

  it.each([
    [{ port: "" }, "settings.node.port"],
    [{ port: "tcp://10.0.0.1:7337" }, "settings.node.port"],
    [{ port: "70000" }, "settings.node.port"],
    [{ bindPort: "0x10" }, "settings.node.bindPort"],
    [{ host: "10.0.0.0/33" }, "settings.node.host"],
    [{ host: Promise.resolve("10.0.0.7") }, "settings.node.host"],
    [{ host: { subnet: "10.0.0.7" } }, "settings.node.host.subnet"],
    [{ host: { subnet: [] } }, "settings.node.host.subnet"],
    [{ host: { family: 5 } }, "settings.node.host.family"],
    [{ host: { interfaces: "eth0" } }, "settings.node.host.interfaces"],
  ])("is refused with the name of the setting: %j", async (node, name) => {
    const refusal = { code: "INVALID_SETTING", message: expect.stringContaining(`${name} is `) };
    await expect(start(node)).rejects.toMatchObject(refusal);
  });
});
