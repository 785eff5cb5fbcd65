import { expect, it, vi } from "vitest";
import { Simulation } from "../../../testkit/test/support/simulation.js";
import { actorsOf } from "../../src/internal.js";
import { BackgroundSteps } from "../../src/sharding/moves/background-steps.js";

it("logs a step that throws, and runs the later ones", async () => {
  await using world = new Simulation();
  const services = actorsOf(await world.start());
  const steps = new BackgroundSteps(services);
  using logged = vi.spyOn(services.node.logger, "error").mockImplementation(() => {});
  const [err, done] = [new Error("a bug"), [] as string[]];
  steps.add({}, () => {
    throw err;
  });
  steps.add({}, () => done.push("queued"));
  await world.clock.advance(100);
  steps.add({}, () => done.push("later"));
  await world.clock.advance(100);
  expect(done).toEqual(["queued", "later"]);
  expect(logged).toHaveBeenCalledExactlyOnceWith({ err }, "a step in the background has failed");
});
