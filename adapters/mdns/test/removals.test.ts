import type { DiscoveryRequest, Listing } from "@rollcall/core";
import { removedFrom } from "@rollcall/core/internal";
import { expect, it } from "vitest";
import { type DnsRecord, response } from "../src/dns/message.js";
import { answersOf, goodbye } from "./support/records.js";
import { World } from "./support/world.js";

it("only an instance that has sent a goodbye counts as removed on purpose, until it is back or a minute has passed", async () => {
  const world = new World();
  await using discovery = world.discovery(world.station("10.0.0.1"));
  // As a balancer subscribes.
  const request = { followsRemovals: true } as DiscoveryRequest;
  let last: Listing = [];
  const read = async () => {
    for await (const listing of discovery.subscribe(request)) last = listing;
  };
  read().catch(() => {});
  const after = async (answers: DnsRecord[], waitMs = 3000) => {
    await world.clock.advance(10);
    world.medium.say(response({ answers }));
    await world.clock.advance(waitMs);
    return { listed: last.map(({ id }) => id).sort(), removed: removedFrom(last).gone.map(({ id }) => id) };
  };
  const [leaves, stays] = [answersOf("leaves", { port: 1 }), answersOf("stays", { port: 2 })];
  await after([...leaves, ...stays, ...answersOf("crashes", { port: 3, hostTtl: 5 })]);
  expect(await after(goodbye(leaves))).toEqual({ listed: ["stays"], removed: ["leaves"] });

  await after(answersOf("leaves", { port: 1, hostTtl: 5 }));
  expect(await after([])).toEqual({ listed: ["stays"], removed: [] });

  await after(goodbye(stays), 62_000);
  expect(await after(leaves)).toEqual({ listed: ["leaves"], removed: [] });
});
