import { randomBytes } from "node:crypto";
import { DistributedActor, receptionKey } from "@rollcall/cluster/actors";
import { describeThrown } from "@rollcall/core/adapter";
import { entities } from "@rollcall/entities";
import { expect, it } from "vitest";
import { keptMegabytes } from "../../core/test/support/collect-garbage.js";
import { toJson } from "../src/http/exchange.js";
import { ManagedCluster } from "./support/world.js";

const megabyte = () => randomBytes(500_000).toString("hex");

class Parser extends DistributedActor.with("parse") {
  parse(input: string): string {
    if (input === "") return input;
    throw new Error(`cannot parse ${input}`);
  }
}

async function node() {
  const world = new ManagedCluster();
  const [system] = await world.form(2);
  world.manage([system]);
  return { world, system };
}

it("the description of an error does not keep its long message in memory", async () => {
  const kept: string[] = [];
  const describe = () => Array.from({ length: 50 }, () => kept.push(describeThrown(new Error(megabyte()))));
  expect(await keptMegabytes(describe)).toBeLessThan(10);
  expect(kept).toHaveLength(50);
});

it("a node forgets long error messages, also those that look like a stack", async () => {
  const { system, world } = await node();
  await using _ = world;
  const parsers = entities(system).host("parser", Parser);
  await world.clock.settle(parsers.get("first").parse(""));
  const kept = await keptMegabytes(async () => {
    for (let at = 0; at < 100; at++) {
      const parsed = parsers.get(`${at}`).parse(`\n    at ${megabyte().slice(500_000)}`);
      await world.clock.settle(parsed.catch(() => {}));
    }
  });
  expect(kept).toBeLessThan(15);
});

it("a pool refuses a name that is too long for a method, and remembers only some other names", async () => {
  const { system, world } = await node();
  await using _ = world;
  const anyMethod = system.pool(receptionKey<Parser>("parsers")) as unknown as Record<string, () => Promise<unknown>>;
  const kept = await keptMegabytes(() => {
    for (let at = 0; at < 50; at++) expect(anyMethod[megabyte()]).toBeDefined();
    for (let at = 0; at < 100_000; at++) void anyMethod[`method${at}`];
  });
  expect(kept).toBeLessThan(15);
  const refused = Promise.resolve(anyMethod["x".repeat(257)]?.());
  await expect(world.clock.settle(refused)).rejects.toMatchObject({ code: "UNKNOWN_METHOD" });
});

it("a node keeps nothing for a flood of keys whose entities it has passivated", async () => {
  const { system, world } = await node();
  await using _ = world;
  const parsers = entities(system).host("parser", { actor: Parser, maxLive: 50 });
  let next = 0;
  const flood = async (keys: number) => {
    for (const end = next + keys; next < end;)
      await world.clock.settle(Promise.all(Array.from({ length: 20 }, () => parsers.get(`${next++}`).parse(""))));
  };
  await flood(5_000);
  expect(await keptMegabytes(() => flood(20_000))).toBeLessThan(15);
});

it("a report with a wide and deep value does not grow by its indentation", () => {
  const value = JSON.parse(`${"[".repeat(250)}${Array(100_000).fill(0)}${"]".repeat(250)}`);
  expect(toJson({ value }, true).length).toBeLessThan(300_000);
  expect(toJson({ value: 1 }, true)).toBe('{\n  "value": 1\n}');
});
