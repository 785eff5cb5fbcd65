import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterSystem } from "@rollcall/cluster";
import { SimulatedCluster } from "@rollcall/testkit";
import type { Cleanup } from "../../harness/cleanup.ts";

/** The `maxMessageBytes` of these nodes. */
export const MESSAGE_BYTES = 1024 * 1024;

export interface SimulatedNodes {
  readonly world: SimulatedCluster;
  /** Starts a node that joins the others. */
  start(): Promise<ClusterSystem>;
  /** Lets that much virtual time pass, as fast as possible. */
  pass(ms: number): Promise<void>;
}

/**
 * A simulated cluster for clients with real sockets and timers. Its time runs by itself: at most 25 times as fast as
 * real time, and slower on a busy machine. So a test simply awaits, and no pause of the process downs a node.
 */
export function simulatedNodes(onEnd: Cleanup): SimulatedNodes {
  const world = new SimulatedCluster({
    discovery: true,
    configure: (settings) => {
      settings.actors.maxMessageBytes = MESSAGE_BYTES;
    },
  });
  let isRunning = true;
  let hurryUntil = 0;
  const running = (async () => {
    while (isRunning) {
      await world.clock.advance(world.clock.now() < hurryUntil ? 500 : 25);
      await sleep(1);
    }
  })();
  onEnd(async () => {
    isRunning = false;
    await running;
    await world[Symbol.asyncDispose]();
  });
  return {
    world,
    start: () => world.start(),
    pass: (ms) => {
      hurryUntil = world.clock.now() + ms;
      return new Promise((resolve) => world.clock.schedule(ms, resolve));
    },
  };
}
