import { expect, it, onTestFinished } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";
import type { ClusterSystem } from "../../src/index.js";

/** The rejections that Node.js reports while a node begins a wait, and then shuts down. */
async function unhandledAfter(wait: (system: ClusterSystem) => Promise<unknown>) {
  const unhandled: unknown[] = [];
  const others = process.listeners("unhandledRejection");
  process.removeAllListeners("unhandledRejection").on("unhandledRejection", (error) => unhandled.push(error));
  onTestFinished(() => {
    process.removeAllListeners("unhandledRejection");
    for (const listener of others) process.on("unhandledRejection", listener);
  });
  await using world = new Simulation();
  const system = await world.start();
  const waiting = wait(system);
  await world.clock.advance(20_000);
  await world.clock.settle(system.shutdown());
  await new Promise(setImmediate);
  return { unhandled: unhandled.length, code: await waiting.catch(({ code }) => code) };
}

it.each<[string, (system: ClusterSystem) => Promise<unknown>, RegExp]>([
  ["join", ({ cluster }) => cluster.join("10.9.9.9:7337"), /STOPPED/],
  ["joined", ({ cluster }) => cluster.joined(), /NODE_GONE|SHUT_DOWN/],
  ["waitFor", ({ cluster }) => cluster.waitFor({ atLeast: 3 }), /SHUT_DOWN/],
])("a shutdown rejects a pending %s only for a caller that awaits it", async (_, wait, code) => {
  expect(await unhandledAfter(wait)).toEqual({ unhandled: 0, code: expect.stringMatching(code) });
});

it("a join that gives up is an unhandled rejection if the program does not await it", async () => {
  const outcome = await unhandledAfter(({ cluster }) => cluster.join("10.9.9.9:7337", { maxAttempts: 1 }));
  expect(outcome).toEqual({ unhandled: 1, code: "GAVE_UP" });
});
