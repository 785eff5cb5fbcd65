import { readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor } from "@rollcall/cluster/actors";
import { SimulatedCluster } from "@rollcall/testkit";
import { expect, it, onTestFinished } from "vitest";
import { temporaryFolder } from "../harness/cleanup.ts";
import { freePort } from "../harness/ports.ts";
import { startProgram } from "../harness/processes/start-program.ts";
import { exampleModule } from "./support/example-module.ts";
import { startNodes } from "./support/start-nodes.ts";

declare class Journal extends DistributedActor.with("append", "close") {
  constructor(path: string);
  append(entry: object): Promise<void>;
  close(): void;
}
declare class Heartbeat extends DistributedActor.with("lastBeat") {
  lastBeat(): number;
}

it.for([
  ["actors/singletons", "class InvoiceNumbers", ["1", "2"]],
  ["actors/entities", "class Room", ["[ 'Hello' ]", "[ 'Hello', 'Hello' ]"]],
] as const)("the first program of the page %s continues after kill -9", async ([page, marker, lines]) => {
  const file = exampleModule(page, marker);
  const onFreePort = `settings.node.port = ${await freePort()}; settings.backend`;
  writeFileSync(file, readFileSync(file, "utf8").replace("settings.backend", onFreePort));
  const cwd = temporaryFolder("first-program", onTestFinished);
  for (const line of lines) {
    const program = startProgram(file, { cwd });
    expect(await program.nextLine()).toBe(line);
    await program.kill("SIGKILL");
  }
});

it("the journal of the page on lifecycles writes its lines in order, and stops when it is closed", async () => {
  const page = (await import(exampleModule("actors/basics", "class Journal"))) as { Journal: typeof Journal };
  const [system] = (await startNodes(2, onTestFinished)) as [ClusterSystem];
  const path = join(temporaryFolder("journal", onTestFinished), "journal");
  const journal = system.spawn(page.Journal, path);
  const stopped = new Promise((resolve) => system.watchTermination(journal, resolve));
  await Promise.all([journal.append({ at: 1 }), journal.append({ at: 2 }), journal.close()]);
  expect(await stopped).toMatchObject({ reason: "stopped" });
  expect(readFileSync(path, "utf8")).toBe('{"at":1}\n{"at":2}\n');
});

it("the timer of the page on lifecycles follows virtual time", async () => {
  const page = (await import(exampleModule("actors/basics", "class Heartbeat"))) as { Heartbeat: typeof Heartbeat };
  await using world = new SimulatedCluster();
  const heartbeat = (await world.start()).spawn(page.Heartbeat);
  const first = await world.clock.settle(heartbeat.lastBeat());
  await world.clock.advance(25_000);
  expect(await world.clock.settle(heartbeat.lastBeat())).toBe(first + 20_000);
});

it("the cache of the page on moves outlasts a move, and still expires", async () => {
  const { hostProducts } = (await import(exampleModule("actors/entities", "class Product"))) as {
    hostProducts(
      system: ClusterSystem,
      fetch: () => Promise<number>,
    ): { get(key: string): { price(): Promise<number> } };
  };
  await using world = new SimulatedCluster({ backend: true });
  let fetches = 0;
  const fetchPrice = async () => ++fetches;
  const first = await world.start();
  expect(await world.clock.settle(hostProducts(first, fetchPrice).get("tea").price())).toBe(1);
  const tea = hostProducts(await world.start(), fetchPrice).get("tea");
  await world.clock.advance(5_000);
  await world.clock.settle(first.shutdown());
  expect(await world.clock.settle(tea.price())).toBe(1);
  await world.clock.skip(600_000);
  expect(await world.clock.settle(tea.price())).toBe(2);
});
