import type { ClusterSystem } from "@rollcall/cluster";
import { expect, it, onTestFinished, vi } from "vitest";
import { exampleModule } from "./support/example-module.ts";
import { MESSAGE_BYTES, simulatedNodes } from "./support/simulated-nodes.ts";

type Take = (customer: string) => Promise<number>;

const { limitRequests } = (await import(exampleModule("recipes/patterns", "class Limit"))) as {
  readonly limitRequests: (system: ClusterSystem) => Take;
};

const CUSTOMERS = Array.from({ length: 24 }, (_, at) => `customer ${at}`);

async function deploy() {
  const nodes = simulatedNodes(onTestFinished);
  const start = async () => {
    const system = await nodes.start();
    vi.spyOn(nodes.world.clockOf(system), "wallTime").mockReturnValue(1_700_000_000_000); // the buckets do not fill
    const take = limitRequests(system);
    await system.cluster.joined();
    return { system, take };
  };
  const servers = await Promise.all([start(), start(), start()]);
  await nodes.pass(2_000);
  return { ...nodes, start, servers };
}

/** How many requests of a customer pass, if each process gets `times` of them. */
async function allowed(customer: string, times: number, servers: readonly { take: Take }[]): Promise<number> {
  const waits = servers.flatMap(({ take }) => Array.from({ length: times }, () => take(customer)));
  return (await Promise.all(waits)).filter((seconds) => seconds === 0).length;
}

const allowedOfEach = async (times: number, servers: readonly { take: Take }[]) =>
  new Set(await Promise.all(CUSTOMERS.map((customer) => allowed(customer, times, servers))));

it("a customer's requests count together in all processes, also after one has joined and one has left", async () => {
  const { servers, start, pass } = await deploy();
  expect(await allowedOfEach(3, servers)).toEqual(new Set([9]));
  const joined = await start();
  await pass(500);
  expect(await allowedOfEach(6, [joined])).toEqual(new Set([6]));
  await servers[0].system.shutdown();
  expect(await allowedOfEach(15, servers.slice(1))).toEqual(new Set([5]));
});

it("a customer is limited whatever the length and the characters of its name are", async () => {
  const { servers } = await deploy();
  const long = "t".repeat(2_000);
  for (const customer of ["", "\ud800", `${long}a`, `${long}b`, "t".repeat(MESSAGE_BYTES + 1)]) {
    expect(await allowed(customer, 10, servers)).toBe(20);
  }
});

it("a request that cannot be counted fails, and after a crash all customers are limited again", async () => {
  const { servers, world } = await deploy();
  const [crashing, survivor] = servers;
  await allowedOfEach(20, [survivor]);
  const results = Promise.allSettled(CUSTOMERS.map((customer) => survivor.take(customer)));
  world.powerOff(crashing.system);
  const failures = (await results).flatMap((result) => (result.status === "rejected" ? [result.reason.code] : []));
  expect(failures).not.toEqual([]);
  for (const code of failures) expect(["NODE_DOWN", "TIMED_OUT"]).toContain(code);

  await expect.poll(() => survivor.system.cluster.membership.size).toBe(2);
  expect(Math.max(...(await allowedOfEach(30, servers.slice(1))))).toBe(20);
});
