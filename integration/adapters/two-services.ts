import { ClusterSystem, quietLogger } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import type { Backend } from "@rollcall/core/backend";
import { entities } from "@rollcall/entities";
import { expect } from "vitest";

class Counter extends DistributedActor.with("add") {
  add(): number {
    const count = (this.context.storage.get<number>("count") ?? 0) + 1;
    this.context.storage.set("count", count);
    return count;
  }
}

/** A second service is refused the records of the first, whether or not the first runs. */
export async function expectOneServiceAtATime(backendOf: (service: string) => Backend, option: string): Promise<void> {
  async function start(service: string, name = "bank") {
    const system = await ClusterSystem.start(name, (settings) => {
      settings.backend = backendOf(service);
      settings.node.host = "127.0.0.1";
      settings.node.port = 0;
      settings.logger = quietLogger;
    });
    const counter = entities(system).host("counter", { actor: Counter, store: true }).get("a");
    return Object.assign(system, { add: () => system.cluster.joined().then(() => counter.add()) });
  }

  await using otherSystem = await start("other", "other");
  expect(await otherSystem.add()).toBe(1);
  {
    await using production = await start("production");
    expect(await production.add()).toBe(1);
    await using staging = await start("staging");
    await expect(staging.add()).rejects.toThrow(`Otherwise give "staging" another database or ${option}`);
    expect(await production.add()).toBe(2);
  }
  await using staging = await start("staging");
  await expect(staging.add()).rejects.toThrow("rollcall store rename STORE --system bank --to-service staging");
  await using production = await start("production");
  expect(await production.add()).toBe(3);
}
