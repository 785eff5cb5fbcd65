import { fileURLToPath } from "node:url";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { topic } from "@rollcall/topics";
import { expect, it } from "vitest";
import { unexpectedLines } from "../../harness/busy-machine.ts";
import { freePort } from "../../harness/ports.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { node } from "../shutdown/support.ts";
import type { RoundEvent, Served, Setup } from "./programs/rounds.ts";

const PROGRAM = fileURLToPath(new URL("programs/rounds.ts", import.meta.url));

class Lamp extends DistributedActor.with("round") {
  round(): number {
    return 0;
  }
}

async function begin(delayMs = 0) {
  const { system } = await node();
  const { cluster } = system;
  const setup: Setup = {
    peer: cluster.self.address,
    httpPort: await freePort(),
    managementPort: await freePort(),
    delayMs,
  };
  const device = startProgram<RoundEvent, Served>(PROGRAM, { setup, serves: true, flags: ["--expose-gc"] });
  await device.nextEvent("ready");
  const down = () => {
    for (const member of cluster.membership.withStatus("up"))
      if (member.node.id !== cluster.self.id) cluster.down(member.node);
  };
  return { system, device, down, setup };
}

it("a node returns in the same process 100 times, with its entities, topics and management, and leaks nothing", {
  timeout: 600_000,
}, async ({ annotate }) => {
  const { device, down, setup, system } = await begin();
  const lamp = entities(system).proxy("lamp", Lamp).get("kitchen");
  const news = topic<string>(system, "news");
  const measured = [];
  for (let round = 2; round <= 101; round++) {
    down();
    await device.nextEvent("ready");
    expect(await lamp.round()).toBe(round);
    await expect.poll(async () => (await news.publish(`${round}`)).nodes, { interval: 5 }).toBe(1);
    await device.nextEvent("message", ({ text }) => text === `${round}`);
    if (round % 50 === 1) measured.push(await device.ask("measure"));
  }
  await annotate(JSON.stringify(measured));
  const [half, all] = measured as [(typeof measured)[0], (typeof measured)[0]];
  expect(all.listeners).toBe(half.listeners);
  // The latest nodes may still have a closing connection. A leak would add at least 50.
  expect(all.nodes).toBeLessThan(10);
  expect(all.handles - half.handles).toBeLessThan(10);
  expect(all.heapBytes - half.heapBytes).toBeLessThan(3_000_000);
  expect((await fetch(`http://127.0.0.1:${setup.managementPort}/ready`)).status).toBe(200);
  expect(await device.kill("SIGTERM")).toEqual({ code: 0, signal: null });
  expect(unexpectedLines(device.stderr)).toEqual([]);
});

it("a process whose downed node is about to restart still serves requests, and a signal ends it", async () => {
  const { device, down, setup } = await begin(600_000);
  down();
  await device.nextEvent("warning", ({ text }) => text === "expelled");
  for (let request = 0; request < 20; request++)
    expect((await fetch(`http://127.0.0.1:${setup.httpPort}`)).ok).toBe(true);
  expect(await device.kill("SIGINT")).toEqual({ code: 1, signal: null });
  expect(device.events("ready")).toHaveLength(1);
});

it("an error of the function restart ends the process, and is printed", async () => {
  const { device, down } = await begin();
  await device.ask("break");
  down();
  expect(await device.exited).toEqual({ code: 1, signal: null });
  expect(device.stderr).toContain("a bug of the program");
});
