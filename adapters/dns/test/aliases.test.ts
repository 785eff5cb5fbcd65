import { describe, expect, it } from "vitest";
import { a, cname, NXDOMAIN, REFUSED, soa, srv } from "./support/replies.js";
import { World } from "./support/world.js";

const options = { name: "orders.example", port: 7337, type: "A" } as const;

describe("an alias", () => {
  it("an alias is followed within an answer, whatever the order of the records", async () => {
    const answers = [
      a("c.example", "10.1.0.1"),
      cname("b.example", "c.example"),
      a("stranger.example", "10.6.6.6"),
      cname("orders.example", "b.example"),
    ];
    const world = new World(() => ({ answers }));
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
    expect(world.servers.log).toHaveLength(1);
  });

  it("an alias is queried if the server did not follow it", async () => {
    const zone: Record<string, object> = {
      "orders.example": { answers: [cname("orders.example", "b.example")] },
      "b.example": { answers: [cname("b.example", "c.example"), cname("c.example", "d.example")] },
      "d.example": { answers: [a("d.example", "10.1.0.1")] },
    };
    const world = new World(({ name }) => zone[name]);
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
    expect(world.servers.asked()).toEqual(["A orders.example", "A b.example", "A d.example"]);
  });

  it.each([
    ["an alias", options, cname("orders.example", "b.other")],
    ["a target", { name: "orders.example" }, srv("orders.example", "b.other", 7337)],
  ])(
    "%s that the server refuses to resolve is a fault of the setup, and not of access",
    async (what, given, record) => {
      const world = new World(({ name }) => (name === "orders.example" ? { answers: [record] } : { rcode: REFUSED }));
      const message = expect.stringContaining(`does not resolve b.other, which is ${what} of orders.example outside`);
      await expect(world.lookup(given)).rejects.toMatchObject({ code: "MISCONFIGURED", message });
    },
  );

  it("an alias of a name without such records is an empty listing", async () => {
    const alias = cname("orders.example", "b.example");
    const replies = [
      { answers: [alias], authorities: [soa("example", 30)] },
      { answers: [alias], authorities: [soa("example", 30)], rcode: NXDOMAIN },
    ];
    for (const reply of replies) {
      const world = new World(() => reply);
      expect(await world.lookup(options)).toEqual([]);
      expect(world.servers.log).toHaveLength(1);
    }
  });

  it.each([
    ["itself", { "orders.example": "orders.example" }],
    ["a loop in one answer", { "orders.example": "b.example", "b.example": "orders.example" }],
  ])("an alias with %s is a failure", async (_, aliases) => {
    const world = new World(() => ({ answers: Object.entries(aliases).map(([from, to]) => cname(from, to)) }));
    await expect(world.lookup(options)).rejects.toMatchObject({ code: "INVALID_RESPONSE" });
    expect(world.servers.log).toHaveLength(1);
  });

  it("a loop of aliases over several answers is a failure", async () => {
    const world = new World(({ name }) => ({
      answers: [cname(name, name === "orders.example" ? "b.example" : "ORDERS.example")],
    }));
    const error = { code: "INVALID_RESPONSE", message: expect.stringContaining("loop") };
    await expect(world.lookup(options)).rejects.toMatchObject(error);
    expect(world.servers.log).toHaveLength(2);
  });

  it("an endless chain of aliases is a failure after a few queries", async () => {
    let count = 0;
    const world = new World(({ name }) => ({ answers: [cname(name, `alias-${++count}.example`)] }));
    await expect(world.lookup(options)).rejects.toMatchObject({ code: "INVALID_RESPONSE" });
    expect(world.servers.log.length).toBeLessThan(12);
  });

  it("an alias of the root is a failure", async () => {
    const world = new World(({ name }) => ({ answers: [cname(name, ".")] }));
    await expect(world.lookup(options)).rejects.toMatchObject({ code: "INVALID_RESPONSE" });
  });

  it("the shortest TTL on the way of an alias counts", async () => {
    const world = new World(({ name }) =>
      name === "orders.example"
        ? { answers: [cname(name, "b.example", 7)] }
        : { answers: [a("b.example", "10.1.0.1", 20)] },
    );
    world.subscribe(options);
    await world.clock.advance(7100);
    expect(world.servers.asked()).toEqual(["A orders.example", "A b.example", "A orders.example", "A b.example"]);
  });
});
