import type { Transport } from "@rollcall/cluster";
import { CLUSTER_TOKENS, type ClusterSettings, ClusterSystem, keepEachSide, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { describe, expect, it, onTestFinished } from "vitest";

const SECRET = "k3Jx9vQ2mW7pL5tZ8cR1nB6y";

/** Opens no socket. */
const transport: Transport = {
  listen: async ({ port }) => ({ port, close: async () => {} }),
  connect: () => Promise.reject(new Error("This transport has no peers.")),
};

class Billing extends DistributedActor.with("run") {
  run(): void {}
}

async function start(more: Partial<ClusterSettings>, host = "192.0.2.1"): Promise<ClusterSystem> {
  const system = await ClusterSystem.start("orders", (settings) => {
    Object.assign(settings, { logger: quietLogger }, more);
    settings.node.host = host;
    settings.register = (container) => container.registerInstance(CLUSTER_TOKENS.transport, transport);
  });
  onTestFinished(() => system.shutdown());
  return system;
}

describe("a node with a transport of the program", () => {
  it("does not start beyond loopback without a secret", async () => {
    await expect(start({})).rejects.toMatchObject({ code: "INSECURE" });
  });

  it("starts without a secret on loopback, or with settings.insecure", async () => {
    await expect(start({}, "127.0.0.1")).resolves.toBeInstanceOf(ClusterSystem);
    await expect(start({ insecure: true })).resolves.toBeInstanceOf(ClusterSystem);
  });

  it("does not take certificates that its transport ignores for a protection", async () => {
    await expect(start({ tls: { key: "node.key", certificate: "node.crt", ca: "ca.crt" } })).rejects.toMatchObject({
      code: "INVALID_SETTING",
      message: expect.stringContaining("has replaced the transport"),
    });
  });

  it("hosts a singleton only if the program has chosen what a partition does", async () => {
    const undecided = await start({ secret: SECRET });
    expect(() => undecided.singleton.host("billing", { actor: Billing })).toThrow(/keepEachSide/);
    const decided = await start({ secret: SECRET, downing: keepEachSide() });
    expect(() => decided.singleton.host("billing", { actor: Billing })).not.toThrow();
  });
});
