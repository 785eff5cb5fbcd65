import type { NodesReport } from "@rollcall/management";
import { expect, it } from "vitest";
import { ManagedCluster } from "../support/world.js";

it("/nodes has at most 100 members, and a limited size", async () => {
  await using world = new ManagedCluster();
  const systems = await world.form(102);
  world.manage(systems);
  const answer = await world.ask(systems[0], "/nodes", { headers: { accept: "application/json" } });
  const { leftOut, nodes }: NodesReport = answer.report;
  expect([nodes.length, leftOut]).toEqual([100, 2]);
  expect(nodes.filter(({ error }) => error !== undefined)).toEqual([]);
  console.log(`/nodes with 100 members: ${answer.text.length} bytes`);
  expect(answer.text.length).toBeLessThan(3_000_000);
});
