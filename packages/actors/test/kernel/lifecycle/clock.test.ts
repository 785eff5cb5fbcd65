import { quietLogger } from "@rollcall/cluster";
import type { Clock } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor } from "../../../src/index.js";
import { pair } from "../../support/pair.js";

const HOUR_MS = 3_600_000;

class Auction extends DistributedActor.with("open", "lasted") {
  #lastedMs: number | undefined;

  open(forMs: number): void {
    const openedAt = this.context.now();
    this.context.clock.schedule(forMs, () => {
      this.#lastedMs = this.context.now() - openedAt;
    });
  }

  lasted(): number | undefined {
    return this.#lastedMs;
  }
}

it("the time and the timers of an actor follow the virtual time of its node", async () => {
  await using world = await pair();
  const auction = world.there.spawn(Auction);
  await world.settle(auction.open(HOUR_MS));
  await world.simulation.clock.advance(HOUR_MS - 1_000);
  expect(await world.settle(auction.lasted())).toBeUndefined();
  await world.simulation.clock.advance(2_000);
  expect(await world.settle(auction.lasted())).toBeCloseTo(HOUR_MS, -1);
});

describe("when an actor stops", () => {
  const sleep = ({ clock }: { clock: Clock }, ms: number) =>
    new Promise<void>((resolve) => clock.schedule(ms, resolve));

  function loggingWorld() {
    const errors: unknown[] = [];
    const world = new Simulation({
      backend: true,
      configure(settings) {
        settings.leadership.minimumMembers = 1;
        settings.logger = { ...quietLogger, error: (details) => void errors.push(details) };
      },
    });
    return Object.assign(world, { errors });
  }

  it("the loop of a singleton that has moved ends after one more round, and the log says so", async () => {
    await using world = loggingWorld();
    const polls: string[] = [];
    class Poller extends DistributedActor.with("poll") {
      override onStart(): void {
        this.poll();
      }
      poll(): void {
        polls.push(this.context.id.node.host);
        this.context.clock.schedule(1_000, () => this.poll());
      }
      override onStop(): void {
        polls.push("stopped");
      }
    }
    const first = await world.start({ host: "10.0.0.9" });
    first.singleton.host("poller", Poller);
    await world.clock.advance(20_500);
    // The node with the lower address becomes the leader, and the singleton moves there.
    const second = await world.start({ host: "10.0.0.1" });
    second.singleton.host("poller", Poller);
    await world.clock.advance(30_000);
    expect(polls.at(-1)).toBe("10.0.0.1");
    expect(polls.slice(polls.indexOf("stopped")).filter((host) => host === "10.0.0.9")).toHaveLength(1);
    expect(world.errors).toMatchObject([{ callback: "timer", err: { code: "ACTOR_STOPPED" } }]);
    // The loop of the second node has to end before the simulation does.
    await world.clock.settle(Promise.all([first.shutdown(), second.shutdown()]));
    await world.clock.advance(3_000);
  });

  it("a loop and a stream that sleep reach their finally, and a timeout that was not needed is no error", async () => {
    await using world = loggingWorld();
    const closed: string[] = [];
    class Worker extends DistributedActor.with("poll", "follow", "find") {
      #isOn = true;

      poll(workMs: number): void {
        void this.#loop(workMs).finally(() => closed.push("loop"));
      }

      async *follow(): AsyncGenerator<number> {
        try {
          for (;;) yield await sleep(this.context, 30_000).then(() => 1);
        } finally {
          closed.push("stream");
        }
      }

      find(): Promise<unknown> {
        return Promise.race(["found", sleep(this.context, 20_000)]);
      }

      override onStop(): void {
        this.#isOn = false;
      }

      async #loop(workMs: number): Promise<void> {
        while (this.#isOn) {
          await new Promise<void>((resolve) => world.clock.schedule(workMs, resolve));
          await sleep(this.context, 3_000);
        }
      }
    }
    const system = await world.start();
    const spawn = () => system.spawn(Worker);
    const [sleeping, working, feed, lookup] = [spawn(), spawn(), spawn(), spawn()];
    await world.clock.settle(Promise.all([sleeping.poll(10), working.poll(2_000), lookup.find()]));
    const read = feed.follow().next();
    read.catch(() => {});
    await world.clock.advance(1_000);
    for (const actor of [sleeping, working, feed, lookup]) void system.stopActor(actor);
    await world.clock.advance(120_000);
    expect(closed.sort()).toEqual(["loop", "loop", "stream"]);
    expect(world.errors).toEqual([]);
  });
});
