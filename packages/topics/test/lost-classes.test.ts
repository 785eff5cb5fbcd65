import { quietLogger } from "@rollcall/cluster";
import { expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { topic } from "../src/index.js";

class Price {
  readonly cents = 1;
}

it.each([0, 1] as const)("a message that loses its class gives one warning if node %i subscribes", async (index) => {
  const warnings: object[] = [];
  await using simulation = new Simulation({
    configure(settings) {
      settings.actors.copyLocalCalls = false;
      settings.logger = { ...quietLogger, warn: (details) => void ("class" in details && warnings.push(details)) };
    },
  });
  const systems = await simulation.form(2);
  await simulation.clock.settle(topic(systems[index], "prices").subscribe().ready);
  const publish = () => topic(systems[0], "prices").publish({ price: new Price() });
  await simulation.clock.settle(publish().then(publish));
  expect(warnings).toEqual([{ class: "Price" }]);
});
