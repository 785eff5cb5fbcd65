/** Only for nodes of 3a93563f. */
import { expect, it } from "vitest";
import { Simulation } from "../../../../testkit/test/support/simulation.js";
import { DistributedActor } from "../../../src/index.js";
import { actorsOf } from "../../../src/internal.js";
import { fromWire } from "../../../src/kinds/singletons/singleton-message.js";
import { SINGLETON_TOPIC } from "../../../src/kinds/singletons/singletons.js";

class Numbers extends DistributedActor.with("next") {
  #last = 0;

  next(): number {
    return ++this.#last;
  }

  onActivate(last = 0): void {
    this.#last = last;
  }
}

it("a singleton starts with the state that a member has put into its grant", async () => {
  await using world = new Simulation();
  const [claimant, holder] = await world.form(2);
  const actors = actorsOf(holder);
  // Singletons add their own handler when they are first used.
  holder.singleton.proxy("numbers", Numbers);
  actors.onMessage(SINGLETON_TOPIC, (_, wire) => {
    const { message, name } = fromWire(wire);
    if (message?.kind === "claim")
      actors.send(claimant.cluster.self, SINGLETON_TOPIC, [name, 1, message.claim, 1, 1, 41]);
  });
  expect(await world.clock.settle(claimant.singleton.host("numbers", Numbers).next())).toBe(42);
});
