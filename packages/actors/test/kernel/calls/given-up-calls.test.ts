import { AsyncLocalStorage } from "node:async_hooks";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { carry, DistributedActor, withOptions } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";
import { pair } from "../../support/pair.js";

describe.each(["local", "remote"] as const)("a call to a %s actor", (which) => {
  it.each(["abort", "own time limit", "default time limit"])(
    "that was given up by its %s leaves the mailbox and is not begun",
    async (how) => {
      await using world = await pair((settings) => {
        settings.actors.mailboxSize = 1_500;
      });
      const { clock } = world.simulation;
      const patient = withOptions(world[which], { timeoutMs: 60_000 });
      const giveUp = new AbortController();
      const options = how === "abort" ? { signal: giveUp.signal } : { timeoutMs: 1_000 };
      const hasty = how === "default time limit" ? world[which] : withOptions(world[which], options);
      const calls = [patient.hold("held"), patient.greet("before")];
      const burst = Promise.allSettled(Array.from({ length: 1_499 }, () => hasty.greet("given up")));
      await clock.advance(100);
      giveUp.abort();
      await world.settle(burst);
      await clock.advance(100);
      expect(actorsOf(world.there).explain().classes?.[0]?.waitingCalls).toBeLessThan(3);
      calls.push(patient.greet("after"));
      await clock.advance(100);
      world.actor.release();
      await world.settle(Promise.all(calls));
      expect(await world.settle(patient.heard())).toEqual(["held", "before", "after"]);
    },
  );

  it("that was aborted in the middle of a full mailbox makes room for another", async () => {
    await using world = await pair((settings) => {
      settings.actors.mailboxSize = 4;
    });
    const greeter = world[which];
    const giveUp = new AbortController();
    const calls = [greeter.hold("held"), greeter.greet("1"), greeter.greet("2")];
    const aborted = withOptions(greeter, { signal: giveUp.signal }).greet("aborted");
    calls.push(greeter.greet("3"));
    await world.simulation.clock.advance(100);
    giveUp.abort();
    await world.failure(aborted);
    calls.push(greeter.greet("4"));
    expect(await world.failure(greeter.greet("5"))).toMatchObject({ code: "MAILBOX_FULL" });
    world.actor.release();
    await world.settle(Promise.all(calls));
    expect(await world.settle(greeter.heard())).toEqual(["held", "1", "2", "3", "4"]);
  });

  it("that is aborted in the turn in which it was made is not begun", async () => {
    await using world = await pair();
    const giveUp = new AbortController();
    const aborted = withOptions(world[which], { signal: giveUp.signal }).greet("aborted");
    giveUp.abort();
    await world.failure(aborted);
    expect(await world.settle(world[which].heard())).toEqual([]);
  });
});

describe("a call to another node", () => {
  it("that expires without a connection is not begun afterwards, and its context reaches no other call", async () => {
    const tenant = new AsyncLocalStorage<string>();
    const seen: unknown[] = [];
    class Notes extends DistributedActor.with("note") {
      note({ text }: { readonly text: string }): void {
        seen.push([text.trim(), tenant.getStore()]);
      }
    }
    await using simulation = new Simulation({
      configure: (settings) => {
        settings.actors.interceptors = [carry("tenant", tenant)];
      },
    });
    const { clock, network } = simulation;
    const [here, there] = await simulation.form(2);
    const notes = here.resolve(Notes, String(there.spawn(Notes)));
    const [from, to] = [here.cluster.self.host, there.cluster.self.host];
    const heal = network.cut([from], [to]);
    network.breakConnections(from, to);
    await clock.advance(50);
    const hasty = withOptions(notes, { timeoutMs: 200 });
    const expired = tenant.run("acme", () => hasty.note({ text: "expired".padEnd(300) }));
    const kept = withOptions(notes, { timeoutMs: 60_000 }).note({ text: "kept" });
    await expect(clock.settle(expired)).rejects.toThrow("so it was not handled");
    heal();
    await clock.settle(kept);
    expect(seen).toEqual([["kept", undefined]]);
  });

  it("is not begun after the node of its caller is down", async () => {
    await using world = await pair();
    const held = world.local.hold("held");
    await world.simulation.clock.advance(10);
    world.remote.greet("orphan").catch(() => {});
    await world.simulation.clock.advance(100);
    world.simulation.kill(world.here);
    world.there.cluster.down(world.here.cluster.self);
    await world.simulation.clock.advance(100);
    expect(actorsOf(world.there).explain().classes).toMatchObject([{ waitingCalls: 0 }]);
    world.actor.release();
    await world.settle(held);
    expect(await world.settle(world.local.heard())).toEqual(["held"]);
  });

  it("that waits for room for its answer counts against the mailbox of a reentrant actor", async () => {
    class Files extends DistributedActor.with("read") {
      static readonly reentrant = true;
      read(): string {
        return "x".repeat(50_000);
      }
    }
    await using simulation = new Simulation({
      configure: (settings) => {
        settings.association.maxUnsentBytes = 100_000;
        settings.actors.mailboxSize = 10;
      },
    });
    const [here, there] = await simulation.form(2);
    const files = here.resolve(Files, String(there.spawn(Files)));
    const calls = Array.from({ length: 100 }, () =>
      files.read().then(
        () => "read",
        ({ code }) => code,
      ),
    );
    expect(new Set(await simulation.clock.settle(Promise.all(calls)))).toEqual(new Set(["read", "MAILBOX_FULL"]));
  });
});
