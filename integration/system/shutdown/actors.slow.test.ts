import { setImmediate as nextTurn, setTimeout as pause } from "node:timers/promises";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { describe, expect, it } from "vitest";
import { node, shutdownOf } from "./support.ts";

const never = () => new Promise<never>(() => {});

/** Its calls run `work`, and its stop runs `onStop`. */
function printerClass(work: () => Promise<unknown>, onStop = () => {}) {
  const begun = Promise.withResolvers<void>();
  class Printer extends DistributedActor.with("print", "ping") {
    print(): Promise<unknown> {
      begun.resolve();
      return work();
    }
    ping(): string {
      return "pong";
    }
    override onStop = onStop;
  }
  return { Printer, begun: begun.promise };
}

type Printer = ReturnType<typeof printerClass>["Printer"];

describe.each([
  ["a plain actor", (system: ClusterSystem, actor: Printer) => system.spawn(actor)],
  ["a singleton", (system: ClusterSystem, actor: Printer) => system.singleton.host("printer", actor)],
  ["an entity", (system: ClusterSystem, actor: Printer) => entities(system).host("printer", { actor }).get("a")],
])("%s", (_, start) => {
  it("ends a call that takes many times stepTimeoutMs, if graceMs has the time", async () => {
    const { system, errors } = await node((settings) => {
      settings.leave.stepTimeoutMs = 20;
    });
    const { Printer, begun } = printerClass(() => pause(1_500, "printed"));
    const shutdown = shutdownOf(system);
    const printed = start(system, Printer).print();
    await begun;
    expect([(await shutdown.stop()).unfinished, await printed, errors]).toEqual([[], "printed", []]);
  });

  it("whose call hangs counts as unfinished", async () => {
    const { system } = await node();
    const { Printer, begun } = printerClass(never);
    const shutdown = shutdownOf(system, { graceMs: 1_000 });
    start(system, Printer)
      .print()
      .catch(() => {});
    await begun;
    expect((await shutdown.stop()).unfinished).toContain("actors");
  });

  it("whose onStop throws counts as unfinished", async () => {
    const { system } = await node();
    const { Printer } = printerClass(never, () => {
      throw new Error("jammed");
    });
    const shutdown = shutdownOf(system);
    await start(system, Printer).ping();
    expect((await shutdown.stop()).unfinished).toEqual(["actors"]);
  });

  it("on the last node can still call an entity from a call that has begun", async () => {
    const { system } = await node();
    const trays = entities(system).host("tray", { actor: printerClass(never).Printer });
    const { Printer, begun } = printerClass(async () => {
      await expect.poll(() => system.cluster.situation.code).not.toBe("UP");
      // If the node did not wait for this call, it would stop its entities in the turn in which it begins to leave.
      await nextTurn();
      return await trays.get("b").ping();
    });
    const shutdown = shutdownOf(system);
    const printed = start(system, Printer).print();
    await begun;
    expect([(await shutdown.stop()).unfinished, await printed]).toEqual([[], "pong"]);
  });
});

it("a run of a job that ignores its signal counts as unfinished", async () => {
  const { system } = await node();
  const begun = Promise.withResolvers<void>();
  const job = () => {
    begun.resolve();
    return never();
  };
  schedule(system, "report", "* * * * * *", job, { stopWithinMs: 50 });
  const shutdown = shutdownOf(system);
  await begun.promise;
  expect((await shutdown.stop()).unfinished).toEqual(["actors"]);
});
