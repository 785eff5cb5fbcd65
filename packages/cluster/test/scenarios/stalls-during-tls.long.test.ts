import { CLUSTER_TOKENS, type ClusterSystem, type Transport } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { describe, expect, it } from "vitest";
import { forEachSeed } from "../../../membership/test/support/seeds.js";
import { changing } from "../../../membership/test/support/talkers.js";
import { Simulation, statusOf } from "../../../testkit/test/support/simulation.js";

/** Three nodes with a secret and the default downing. One of them, the victim, runs a singleton. */
class World extends Simulation {
  /** The most instances of the singleton that have run at the same time. */
  instances = 0;
  victim!: ClusterSystem;
  others!: ClusterSystem[];
  #onTls: (host: string, step: string) => void = () => {};

  async begin(victimAt: number): Promise<void> {
    const watched = changing(({ encryption }, host) => ({
      encryption: encryption && {
        ...encryption,
        respond: () => [encryption.respond(), this.#onTls(host, "respond")],
        dial: (fingerprint, then) => [encryption.dial(fingerprint, then), this.#onTls(host, "dial")],
      },
    }));
    const nodes = await this.form(3, {
      configure(settings) {
        settings.secret = "a secret of the cluster";
        settings.register = (container) => {
          const transport = container.resolve<Transport>(CLUSTER_TOKENS.transport);
          container.registerInstance(CLUSTER_TOKENS.transport, watched(transport, String(settings.node.host)));
        };
      },
    });
    this.victim = nodes[victimAt] as ClusterSystem;
    this.others = nodes.filter((node) => node !== this.victim);
    let running = 0;
    const count = (change: number) => {
      running += change;
      this.instances = Math.max(this.instances, running);
    };
    class Billing extends DistributedActor.with("ping") {
      onActivate(): void {
        count(1);
      }
      override onStop(): void {
        count(-1);
      }
      ping(): void {}
    }
    await this.clock.settle(this.victim.singleton.host("billing", Billing).ping());
    for (const node of this.others) node.singleton.host("billing", Billing);
    await this.clock.advance(5_000);
  }

  breakConnections(): void {
    for (const { cluster } of this.others)
      this.network.breakConnections(cluster.self.host, this.victim.cluster.self.host);
  }

  /** Breaks the connections of the victim, and acts when it has begun TLS in this role with both peers. */
  interrupt(role: "respond" | "dial", act: () => void): void {
    let peers = 0;
    this.#onTls = (host, step) => {
      if (host === this.victim.cluster.self.host && step === role && ++peers === 2) act();
    };
    this.breakConnections();
  }

  async expectOneLivingInstance(): Promise<void> {
    await this.clock.advance(30_000);
    expect([this.others.map((by) => statusOf(this.victim, by)), this.instances]).toEqual([["up", "up"], 1]);
  }
}

describe("a member that stalls for 6 s after its accept stays up", () => {
  it("if its connections close during TLS", async () => {
    await forEachSeed(10, async (seed) => {
      await using world = new World({ seed });
      await world.begin(2);
      world.interrupt("respond", () => {
        world.pause(world.victim, 6_000);
        world.clock.schedule(1_900, () => world.breakConnections());
      });
      await world.expectOneLivingInstance();
    });
  });

  it("if its peers wait for its own dials", async () => {
    await forEachSeed(10, async (seed) => {
      await using world = new World({ seed });
      await world.begin(0);
      world.interrupt("dial", () => world.pause(world.victim, 6_000));
      await world.expectOneLivingInstance();
    });
  });
});

it("a member that is killed during TLS is removed as soon as one that is killed at rest", async () => {
  async function removalMs(kill: (world: World, act: () => void) => void): Promise<number> {
    await using world = new World();
    await world.begin(2);
    const killedAt = world.clock.now();
    kill(world, () => world.kill(world.victim));
    const isRemoved = () => world.others.every(({ cluster }) => cluster.membership.size === 2);
    await world.clock.until(isRemoved, 30_000, "that the member is removed");
    return world.clock.now() - killedAt;
  }
  const atRest = await removalMs((_, act) => act());
  expect(await removalMs((world, act) => world.interrupt("respond", act))).toBeLessThan(atRest + 200);
});
