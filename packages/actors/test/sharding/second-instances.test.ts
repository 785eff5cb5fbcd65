import {
  type ClusterSettings,
  ClusterSystem,
  defaultDowning,
  keepEachSide,
  keepMajority,
  leaseMajority,
  noDowning,
  quietLogger,
  SWIM_PRESETS,
  timeoutDowning,
} from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { inMemoryDiscovery, systemClock } from "@rollcall/core";
import { inMemoryLease } from "@rollcall/core/lease";
import type { Store } from "@rollcall/core/store";
import { entities, workers } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { SimulatedStore } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";

class Billing extends DistributedActor.with("ping") {
  ping(): void {}
  async run(): Promise<void> {}
}

type Settings = Partial<ClusterSettings>;

/** Starts a node that advertises `host`, but listens only on loopback. The testkit would replace its transport. */
function start(given: Settings, host = "192.0.2.1"): Promise<ClusterSystem> {
  return ClusterSystem.start("shop", (settings) => {
    Object.assign(settings.node, { host, bindHost: "127.0.0.1", port: 0 });
    Object.assign(settings, { logger: quietLogger, secret: "a secret of this test, and of no other", ...given });
  });
}

/** Hosts a singleton, entities, workers and a job. Returns the messages of the refusals. */
function refusalsOf(system: ClusterSystem, store?: Store): string[] {
  const uses = [
    () => system.singleton.host("billing", { actor: Billing, store }),
    () => entities(system).host("account", { actor: Billing, store: store ?? false }),
    () => workers(system).host("consumer", { actor: Billing, count: 1, store }),
    () => schedule(system, "charge", "0 * * * *", () => {}, { store }),
  ];
  return uses.flatMap((use) => {
    try {
      use();
      return [];
    } catch (error) {
      expect(error).toMatchObject({ code: "INVALID_OPTION" });
      return (error as Error).message;
    }
  });
}

const OWNERS = ["The singleton billing", "The type account", "The type consumer", "The job charge"];
const newStore = () => new SimulatedStore({ clock: systemClock }).connect();

describe("a node that other machines can reach", () => {
  it.each<[string, Settings, string]>([
    ["the default strategy", {}, "keepEachSide()"],
    ["defaultDowning()", { downing: defaultDowning() }, "keepEachSide()"],
    ["the default strategy and a faster detector", { failureDetector: SWIM_PRESETS.local }, "keepEachSide()"],
    ["keepMajority() and no formation guard", { downing: keepMajority() }, "Set settings.formation.minimumMembers"],
  ])("refuses work without a store if it has %s, and names the setting", async (_, settings, advice) => {
    await using system = await start(settings);
    const refusals = refusalsOf(system);
    expect(refusals).toEqual(OWNERS.map((owner) => expect.stringContaining(`${owner} has no store`)));
    for (const message of refusals) expect(message).toContain(advice);
  });

  it.each<[string, () => Settings]>([
    ["keepEachSide()", () => ({ downing: keepEachSide() })],
    ["timeoutDowning()", () => ({ downing: timeoutDowning() })],
    ["noDowning()", () => ({ downing: noDowning() })],
    ["leaseMajority()", () => ({ downing: leaseMajority(), lease: inMemoryLease() })],
    ["a guarded keepMajority()", () => ({ downing: keepMajority(), formation: { minimumMembers: 2, stableMs: 0 } })],
    ["a backend", () => ({ backend: { name: "test", open: openBackend } })],
  ])("accepts work without a store if it has %s", async (_, settings) => {
    await using system = await start(settings());
    expect(refusalsOf(system)).toEqual([]);
  });

  it("accepts work with a store under the default strategy, also after a refusal", async () => {
    await using system = await start({});
    expect(refusalsOf(system)).toHaveLength(OWNERS.length);
    expect(refusalsOf(system, newStore())).toEqual([]);
  });

  it("spawns actors, and calls singletons and entities, under the default strategy", async () => {
    await using system = await start({});
    await expect(system.spawn(Billing).ping()).resolves.toBeUndefined();
    expect(() => [
      system.singleton.proxy("billing", Billing),
      entities(system).proxy("account", Billing),
    ]).not.toThrow();
  });
});

it.each(["127.0.0.1", "localhost"])(
  "a node at %s accepts work without a store and without a strategy",
  async (host) => {
    await using system = await start({}, host);
    expect(refusalsOf(system)).toEqual([]);
  },
);

/** A backend without a store, as those for etcd and Kubernetes are. */
function openBackend() {
  const lease = inMemoryLease();
  return {
    discovery: inMemoryDiscovery(),
    lease,
    defaults: {},
    [Symbol.asyncDispose]: () => lease[Symbol.asyncDispose](),
  };
}
