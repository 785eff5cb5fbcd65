import { CLUSTER_TOKENS } from "@rollcall/cluster";
import type { Clock } from "@rollcall/core";
import { seededRandom } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { type ActorRef, DistributedActor, isSafeToRepeat, withOptions } from "../../../src/index.js";

const CALL_MS = 50;
const TIMEOUT_MS = 5_000;

/** A node whose timers and sockets wait while it works. */
async function blockingNode(simulation: Simulation) {
  const timers = simulation.clock.process();
  let busyUntil = 0;
  const now = () => Math.max(timers.now(), busyUntil);
  const clock: Clock = { now, schedule: (delayMs, act) => timers.schedule(now() - timers.now() + delayMs, act) };
  const system = await simulation.start({
    configure: (settings) => {
      settings.register = (container) => container.registerInstance(CLUSTER_TOKENS.clock, clock);
    },
  });
  const blocked = [simulation.clockOf(system), timers];
  const work = (ms: number) => {
    const until = now() + ms;
    busyUntil = until;
    for (const each of blocked) each.freeze();
    simulation.clock.schedule(until - timers.now(), () => {
      if (busyUntil === until) for (const each of blocked) each.thaw();
    });
  };
  return { now, system, work };
}

describe.each(["its own node", "another node"])("a node with many actors that compute for calls from %s", (place) => {
  async function scene(actors = 1_000) {
    const simulation = new Simulation();
    const { clock } = simulation;
    const [owner, other] = [await blockingNode(simulation), await simulation.start()];
    await simulation.join([other], owner.system);
    await simulation.united([other, owner.system]);
    /** How long each call had waited when it began. */
    const waits: number[] = [];
    class Show extends DistributedActor.with("hold", "look") {
      hold(madeAt: number): void {
        waits.push(owner.now() - madeAt);
        owner.work(CALL_MS);
      }

      look(): void {}
    }
    const local = Array.from({ length: actors }, () => owner.system.spawn(Show));
    const shows = place === "its own node" ? local : local.map((show) => other.resolve(Show, String(show)));
    const outside = owner.system.resolve(Show, String(other.spawn(Show)));
    const random = seededRandom(1);
    const call = (timeoutMs = TIMEOUT_MS) =>
      withOptions(shows[Math.floor(random() * actors)] as ActorRef<Show>, { timeoutMs })
        .hold(place === "its own node" ? owner.now() : clock.now())
        .then(
          () => "answered",
          (error) => (isSafeToRepeat(error) ? `${error.code}: ${error.message}` : "unknown"),
        );
    /** The node also makes calls, and their responses cost it some time. @param load 1 is what it can handle */
    const traffic = async (load: number, forMs: number) => {
      const made: Promise<string>[] = [];
      while (made.length < (load * forMs) / CALL_MS) {
        made.push(call());
        outside.look().then(
          () => owner.work(1),
          () => {},
        );
        await clock.advance(CALL_MS / load);
      }
      return made;
    };
    return {
      waits,
      traffic,
      burst: (count: number, timeoutMs?: number) => Array.from({ length: count }, () => call(timeoutMs)),
      outcomes: async (made: Promise<string>[]) => [...new Set(await clock.settle(Promise.all(made)))],
      [Symbol.asyncDispose]: () => simulation[Symbol.asyncDispose](),
    };
  }

  it.each([100, 1_000])("works for callers that still wait, and recovers at once, with %d actors", async (actors) => {
    await using world = await scene(actors);
    void (await world.traffic(3, 6_000));
    world.waits.length = 0;
    const during = await world.traffic(3, 14_000);
    const inTime = world.waits.filter((waitMs) => waitMs + CALL_MS < TIMEOUT_MS);
    void (await world.traffic(1 / 3, 2_000));
    expect(await world.outcomes(await world.traffic(1 / 3, 5_000))).toEqual(["answered"]);
    expect(inTime.length).toBeGreaterThan((0.85 * 14_000) / CALL_MS);
    // The news of a timeout can arrive during the call before.
    expect(Math.max(...world.waits)).toBeLessThan(TIMEOUT_MS + 2 * CALL_MS);
    expect(await world.outcomes(during)).toContainEqual(
      expect.stringMatching(/^MAILBOX_FULL: The node of .* add nodes/),
    );
  });

  it("answers a burst that fits, also right after one that did not", async () => {
    await using world = await scene();
    expect(await world.outcomes(world.burst(300))).toContain("unknown");
    void (await world.traffic(1 / 3, 300));
    expect(await world.outcomes(world.burst(90))).toEqual(["answered"]);
  });

  it("answers a batch with a long timeout while other calls time out", async () => {
    await using world = await scene();
    const batch = world.burst(300, 20_000);
    expect(await world.outcomes(await world.traffic(0.1, 15_000))).toContain("unknown");
    expect(await world.outcomes(batch)).toEqual(["answered"]);
  });
});
