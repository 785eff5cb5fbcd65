import { DiscoveryError } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { A, B, C, D, SchedulerWorld } from "./support/scheduler-world.js";

const MINUTE = 60_000;

describe("listed endpoints and members", () => {
  it("the scheduler joins the first endpoint in the turn in which the listing arrives", async () => {
    const world = await new SchedulerWorld().start(A);
    expect(world.clock.now()).toBe(0);
    expect(world.joiner.tried).toEqual([A]);
  });

  it("the scheduler joins only B if A is a member and both are listed", async () => {
    const world = await new SchedulerWorld().start(A);
    await world.accept(A);
    await world.list(A, B);
    await world.clock.advance(MINUTE);
    expect(world.joiner.tried).toEqual([A, B]);
  });

  it("the same listing again causes no attempt", async () => {
    const world = await new SchedulerWorld().start(A, B);
    await world.accept(A);
    await world.accept(B);
    await world.list(B, A);
    await world.clock.advance(MINUTE);
    expect(world.joiner.tried.toSorted()).toEqual([A, B]);
  });

  it("a member that is no longer listed causes no attempt", async () => {
    const world = await new SchedulerWorld().start(A);
    await world.accept(A);
    const before = [...world.membership.members];
    await world.list();
    await world.clock.advance(MINUTE);
    expect(world.joiner.tried).toEqual([A]);
    expect([...world.membership.members]).toEqual(before);
  });

  it("the scheduler joins again after a member was removed that is still listed", async () => {
    const world = await new SchedulerWorld().start(A);
    await world.accept(A, "first");
    world.membership.remove("first");
    await world.clock.advance(100);
    expect(world.joiner.tried).toEqual([A, A]);
  });

  it("the scheduler joins again after a removed member is listed again", async () => {
    const world = await new SchedulerWorld().start(A);
    await world.accept(A, "first");
    await world.list();
    world.membership.remove("first");
    await world.clock.advance(MINUTE);
    expect(world.joiner.tried).toEqual([A]);
    await world.list(A);
    expect(world.joiner.tried).toEqual([A, A]);
  });

  it("the scheduler does not dial a peer that joined first", async () => {
    const world = new SchedulerWorld();
    world.membership.add("node-a", A);
    await world.start(A);
    await world.clock.advance(MINUTE);
    expect(world.joiner.tried).toEqual([]);
  });

  it("the scheduler does not dial a member that is listed with its node id under another address", async () => {
    const world = new SchedulerWorld();
    world.membership.add("node-a", A);
    await world.start();
    world.discovery.set([{ host: "node-a.example", port: 7337, id: "node-a" }]);
    await world.clock.advance(MINUTE);
    expect(world.joiner.tried).toEqual([]);
  });

  it("the scheduler remembers the member behind an alias until the member is removed", async () => {
    const alias = "a.example:7337";
    const world = await new SchedulerWorld().start(alias);
    world.membership.add("node-a", A);
    world.joiner.attemptOn(alias).answer({ kind: "joined", nodeId: "node-a" });
    await world.clock.advance(500);
    expect(world.joiner.tried).toEqual([alias]);
    world.membership.remove("node-a");
    await world.clock.advance(100);
    expect(world.joiner.tried).toEqual([alias, alias]);
  });

  it("two spellings of a host are one endpoint", async () => {
    const world = await new SchedulerWorld().start("db.example:1", "DB.Example.:1");
    expect(world.joiner.attempts).toHaveLength(1);
  });
});

describe("this node in the listing", () => {
  it("after the handshake showed that an endpoint is this node, it is tried again, because it may balance", async () => {
    const alias = "my-other-name.example:7337";
    const world = await new SchedulerWorld().start(alias);
    world.joiner.attemptOn(alias).answer({ kind: "self" });
    await world.clock.advance(1_000);
    expect(world.joiner.tried).toEqual([alias, alias]);
    expect(world.stateOf(alias)).toBe("self");
  });

  it("an endpoint that is listed with this node's id is not dialled", async () => {
    const world = new SchedulerWorld({ selfId: "me" });
    await world.start();
    world.discovery.set([{ host: "my-other-name.example", port: 7337, id: "me" }, A]);
    await promisesSettled();
    expect(world.joiner.tried).toEqual([A]);
    expect(world.stateOf("my-other-name.example:7337")).toBe("self");
  });

  it("an answer with this node's id shows that the endpoint is this node", async () => {
    const world = await new SchedulerWorld({ selfId: "me" }).start(A);
    world.joiner.attemptOn(A).answer({ kind: "joined", nodeId: "me" });
    await promisesSettled();
    expect(world.stateOf(A)).toBe("self");
  });

  it("this node does not count as another member", async () => {
    const world = await new SchedulerWorld({ selfId: "me" }).start("10.0.0.1:7337");
    expect(world.stateOf("10.0.0.1:7337")).toBe("self");
    expect(world.scheduler.explain().situation.code).toBe("ONLY_SELF_LISTED");
  });
});

describe("discovery after the first join", () => {
  it("two separate clusters merge when one of them lists the other", async () => {
    const world = new SchedulerWorld();
    world.acceptAll();
    await world.start(A);
    await world.clock.advance(MINUTE);
    world.joiner.behaviour = (endpoint, attempt) => {
      // C and D are a cluster of their own, so joining one of them brings the other.
      world.membership.addAll([
        ["node-c", C],
        ["node-d", D],
      ]);
      attempt.answer({ kind: "joined", nodeId: endpoint === C ? "node-c" : "node-d" });
    };
    await world.list(A, B, C, D);
    await world.clock.advance(MINUTE);
    expect(world.membership.isMember("node-c") && world.membership.isMember("node-d")).toBe(true);
    expect(world.joiner.tried.some((endpoint) => endpoint === C || endpoint === D)).toBe(true);
  });
});

describe("first attempts", () => {
  it("hasUntried is true until the first listing has arrived and all first attempts have ended", async () => {
    const world = new SchedulerWorld();
    expect(world.scheduler.hasUntried).toBe(false);
    world.scheduler.start();
    expect(world.scheduler.hasUntried).toBe(true);
    await world.list(A, B);
    expect(world.scheduler.hasUntried).toBe(true);
    await world.accept(A);
    expect(world.scheduler.hasUntried).toBe(true);
    await world.refuse(B);
    expect(world.scheduler.hasUntried).toBe(false);
  });

  it("hasUntried is false if the registry cannot be read", async () => {
    const world = new SchedulerWorld();
    world.scheduler.start();
    world.discovery.fail(new DiscoveryError("UNAVAILABLE", "the registry is down."));
    await promisesSettled();
    expect(world.scheduler.hasUntried).toBe(false);
  });

  it("tryAll() starts the first attempts at once, also in a cluster of several members", async () => {
    const world = await new SchedulerWorld({ random: () => 0 }).start(A);
    await world.accept(A);
    await world.list(A, B);
    expect(world.joiner.tried).toEqual([A]);
    world.scheduler.tryAll();
    expect(world.joiner.tried).toEqual([A, B]);
  });
});
