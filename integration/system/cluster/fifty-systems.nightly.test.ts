import { expect, it } from "vitest";
import { allUp, startNode, startNodeThatKnows } from "./support/node.ts";

it("fifty systems with one contact point are all up over TCP and agree on one leader", async () => {
  const contact = await startNode();
  const begun = performance.now();
  const knowing = Array.from({ length: 49 }, () => startNodeThatKnows([contact.cluster.self.address]));
  const systems = [contact, ...(await Promise.all(knowing))];

  await allUp(systems);

  console.log(`all fifty systems were up after ${Math.round(performance.now() - begun)} ms`);
  const leader = contact.cluster.leader?.node.id;
  expect(leader).toBeDefined();
  for (const { cluster } of systems) {
    expect(cluster.membership.size).toBe(50);
    expect(cluster.leader?.node.id).toBe(leader);
  }

  const leaving = performance.now();
  await Promise.all(systems.map((system) => system.shutdown()));
  console.log(`all fifty systems had left after ${Math.round(performance.now() - leaving)} ms`);
});
