import { defineDiscovery, inMemoryDiscovery } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { allUp, IN_TIME, startNode } from "./support/node.ts";

/** A registry that rejects every request until `comeBack()` is called. */
function unavailableRegistry() {
  const announced = new Set<string>();
  let away = true;
  const answer = <T>(value: T): T => {
    if (away) throw new Error("The registry is being upgraded.");
    return value;
  };
  const discovery = defineDiscovery({
    name: "registry",
    lookup: async () => answer([...announced]),
    announce: async ({ host, port }) => {
      const address = answer(`${host}:${port}`);
      announced.add(address);
      return { withdraw: async () => void announced.delete(address) };
    },
  });
  const comeBack = () => {
    away = false;
  };
  return { announced, discovery, comeBack };
}

describe("a node whose discovery can announce", () => {
  it("is announced with its node id and its advertised address", async () => {
    const discovery = inMemoryDiscovery();
    const { cluster } = await startNode((settings) => {
      settings.node.bindHost = "0.0.0.0";
      settings.insecure = true;
      settings.discovery = discovery;
    });

    await expect.poll(() => cluster.explain().announcement.state).toBe("announced");
    const { host, port, id } = cluster.self;
    expect(discovery.listing).toEqual([{ host, port, id, metadata: { system: "orders" } }]);
  });

  it("discovers others, and is discovered, only through announcements", async () => {
    const discovery = inMemoryDiscovery();
    const systems = await Promise.all(
      Array.from({ length: 5 }, () =>
        startNode((settings) => {
          settings.discovery = discovery;
        }),
      ),
    );

    await allUp(systems);
    expect(discovery.listing).toHaveLength(5);
  });

  it("is withdrawn before it starts to leave", async () => {
    const discovery = inMemoryDiscovery();
    const [node, other] = await Promise.all([
      startNode((settings) => {
        settings.discovery = discovery;
      }),
      startNode((settings) => {
        settings.discovery = discovery;
      }),
    ]);
    await allUp([node, other]);
    const listedWhenLeaving = other.cluster
      .waitFor([node.cluster.self], "leaving", IN_TIME)
      .then(() => discovery.listing.some(({ id }) => id === node.cluster.self.id));

    await node.shutdown();

    expect(discovery.listing.map(({ id }) => id)).toEqual([other.cluster.self.id]);
    expect(await listedWhenLeaving).toBe(false);
    expect(node.cluster.explain().announcement.state).toBe("withdrawn");
  });

  it("is not announced if the settings say so, and still discovers others", async () => {
    const discovery = inMemoryDiscovery();
    const announced = await startNode((settings) => {
      settings.discovery = discovery;
    });
    const quiet = await startNode((settings) => {
      settings.discovery = discovery;
      settings.announce = false;
    });

    await allUp([announced, quiet]);

    expect(discovery.listing.map(({ id }) => id)).toEqual([announced.cluster.self.id]);
    expect(quiet.cluster.explain().announcement.state).toBe("off");
  });

  it("is announced repeatedly until the registry accepts it", async () => {
    const registry = unavailableRegistry();
    const { cluster } = await startNode((settings) => {
      settings.discovery = registry.discovery;
    });
    await expect
      .poll(() => cluster.explain().announcement)
      .toEqual({
        state: "retrying",
        lastError: "registry: The registry is being upgraded.",
      });

    registry.comeBack();

    await expect.poll(() => [...registry.announced]).toEqual([cluster.self.address]);
    await expect.poll(() => cluster.explain().announcement.state).toBe("announced");
  });

  it("explains an outage of the registry, and forgets the error after the recovery", async () => {
    let outage: Error | undefined;
    const register = async () => {
      if (outage) throw outage;
    };
    const { cluster } = await startNode((settings) => {
      settings.discovery = defineDiscovery({
        name: "registry",
        lookup: async () => [],
        registration: { renewMs: 20, register, unregister: async () => {} },
      });
    });
    await expect.poll(() => cluster.explain().announcement).toEqual({ state: "announced", lastError: undefined });
    outage = new Error("The disk is full.");
    const explained = { state: "retrying", lastError: "registry: The disk is full." };
    await expect.poll(() => cluster.explain().announcement).toEqual(explained);
    outage = undefined;
    await expect.poll(() => cluster.explain().announcement).toEqual({ state: "announced", lastError: undefined });
  });

  it("shuts down while the registry is unavailable, and is not listed afterwards", async () => {
    const registry = unavailableRegistry();
    const node = await startNode((settings) => {
      settings.discovery = registry.discovery;
    });
    await expect.poll(() => node.cluster.explain().announcement.state).toBe("retrying");

    await node.shutdown();
    registry.comeBack();

    expect(node.cluster.explain().announcement.state).toBe("withdrawn");
    expect([...registry.announced]).toEqual([]);
  });

  it("shuts down in time although the registry does not answer its announcement", async () => {
    const memory = inMemoryDiscovery();
    const hanging = { ...memory, name: "hanging", announce: () => new Promise<never>(() => {}) };
    const node = await startNode((settings) => {
      settings.discovery = hanging;
      settings.leave.stepTimeoutMs = 200;
    });
    const begun = performance.now();

    await node.shutdown();

    expect(performance.now() - begun).toBeLessThan(IN_TIME.timeoutMs);
  });
});
