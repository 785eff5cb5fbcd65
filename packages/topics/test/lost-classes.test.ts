import { expect, it } from "vitest";
import { Simulation } from "../../testkit/test/support/simulation.js";
import { presence, topic } from "../src/index.js";

class Price {
  readonly cents = 1;
  format(): string {
    return `${this.cents} ct`;
  }
}

const REFUSED = { code: "NOT_SENDABLE", message: expect.stringContaining("price: An object of the class Price") };

it.each([0, 1] as const)("a message that would lose a class is refused if node %i subscribes", async (index) => {
  await using simulation = new Simulation();
  const systems = await simulation.form(2);
  await simulation.clock.settle(topic(systems[index], "prices").subscribe().ready);
  const publish = async () => await topic(systems[0], "prices").publish({ price: new Price() });
  await expect(simulation.clock.settle(publish())).rejects.toMatchObject(REFUSED);
});

it("the meta of a presence that would lose a class is refused", async () => {
  await using simulation = new Simulation();
  const [system] = await simulation.form(2);
  expect(() => presence(system, "room").track("ada", { price: new Price() })).toThrow(expect.objectContaining(REFUSED));
});
