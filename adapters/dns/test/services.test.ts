import { describe, expect, it } from "vitest";
import { a, aaaa, NXDOMAIN, REFUSED, SERVFAIL, soa, srv } from "./support/replies.js";
import type { Behaviour } from "./support/simulated-servers.js";
import { SERVICE, World } from "./support/world.js";

const noSuchName = { rcode: NXDOMAIN, authorities: [soa("example", 30)] };

/** Answers by name and type. */
function zone(records: Record<string, ReturnType<Behaviour>>): Behaviour {
  return ({ type, name }) => records[`${type} ${name.replace(/^N/, "n")}`] ?? noSuchName;
}

const twoServices = { answers: [srv(SERVICE, "n1.example", 7001), srv(SERVICE, "n2.example", 7002)] };

describe("SRV records", () => {
  it("SRV records are listed with the addresses of their targets, and the rest as metadata", async () => {
    const records = [
      srv(SERVICE, "n1.example", 7001, { priority: 10, weight: 60 }),
      srv(SERVICE, "N2.Example", 7002, { priority: 20, weight: 0 }),
    ];
    const additionals = [a("n1.example", "10.1.0.1"), a("n2.example", "10.1.0.2")];
    const listing = await new World(() => ({ answers: records, additionals })).lookup();
    expect(listing).toHaveLength(2);
    expect(listing).toEqual(
      expect.arrayContaining([
        { host: "10.1.0.1", port: 7001, metadata: { priority: "10", weight: "60", target: "n1.example" } },
        { host: "10.1.0.2", port: 7002, metadata: { priority: "20", weight: "0", target: "N2.Example" } },
      ]),
    );
  });

  it.each([0, 3, 300])("%d SRV records are listed", async (count) => {
    const numbers = Array.from({ length: count }, (_, index) => index + 1);
    const address = (number: number) => `10.1.${number >> 8}.${number & 255}`;
    const world = new World(() => ({
      answers: numbers.map((number) => srv(SERVICE, `n${number}.example`, 7000 + number)),
      additionals: numbers.map((number) => a(`n${number}.example`, address(number))),
      ...(count === 0 ? noSuchName : {}),
    }));
    const expected = numbers.map((number) => `${address(number)}:${7000 + number}`).sort();
    expect(await world.places()).toEqual(expected);
  });

  it("an SRV record with the root as its target means that there is no service", async () => {
    const world = new World(() => ({ answers: [srv(SERVICE, ".", 0)] }));
    expect(await world.lookup()).toEqual([]);
    expect(world.servers.log).toHaveLength(1);
    expect(world.problems).toEqual([]);
  });

  it("SRV records without a usable port or target are left out and reported, and the others are listed", async () => {
    const world = new World(() => ({
      answers: [...twoServices.answers, srv(SERVICE, "n1.example", 0), srv(SERVICE, "not a host.example", 7003)],
      additionals: [a("n1.example", "10.1.0.1"), a("n2.example", "10.1.0.2")],
    }));
    expect(await world.places()).toEqual(["10.1.0.1:7001", "10.1.0.2:7002"]);
    expect(world.problems.map(({ code }) => code)).toEqual(["MALFORMED_RECORD", "MALFORMED_RECORD"]);
    expect(world.problems.map(({ message }) => message).join()).toMatch(/n1\.example:0.*not a host\.example:7003/);
  });

  it("an SRV record with an address as its target, as dnsmasq allows, is listed with that address", async () => {
    const answers = [srv(SERVICE, "10.1.0.7", 7001), srv(SERVICE, "fd00::7", 7002), srv(SERVICE, "n1.example", 7003)];
    const world = new World(({ type }) => (type === "SRV" ? { answers } : { rcode: REFUSED }));
    expect(await world.places()).toEqual(["10.1.0.7:7001", "[fd00::7]:7002"]);
    expect(world.servers.asked().filter((asked) => !asked.endsWith("n1.example"))).toEqual([`SRV ${SERVICE}`]);
  });

  it("an SRV record whose target is an address followed by the zone is a failure that names the mistake", async () => {
    const answers = [srv(SERVICE, "10.1.0.7.orders.example", 7001)];
    const world = new World(({ type }) => (type === "SRV" ? { answers } : noSuchName));
    const message = expect.stringMatching(/10\.1\.0\.7\.orders\.example has no A or AAAA record.*host name/);
    await expect(world.lookup()).rejects.toMatchObject({ code: "INVALID_RESPONSE", message });
  });

  it("SRV records may share a target, which is queried once", async () => {
    const world = new World(
      zone({
        [`SRV ${SERVICE}`]: { answers: [srv(SERVICE, "n1.example", 7001), srv(SERVICE, "N1.example", 7002)] },
        "A n1.example": { answers: [a("n1.example", "10.1.0.1")] },
      }),
    );
    expect(await world.places({ type: "A" })).toEqual(["10.1.0.1:7001", "10.1.0.1:7002"]);
    expect(world.servers.log).toHaveLength(2);
  });
});

describe("additional addresses", () => {
  it("additional addresses are used without another query", async () => {
    const additionals = [a("n1.example", "10.1.0.1"), a("N2.example", "10.1.0.2"), a("n9.example", "10.6.6.6")];
    const world = new World(() => ({ ...twoServices, additionals }));
    expect(await world.places()).toEqual(["10.1.0.1:7001", "10.1.0.2:7002"]);
    expect(world.servers.log).toHaveLength(1);
  });

  it("additional addresses with a TTL of 0 are used", async () => {
    const additionals = [a("n1.example", "10.1.0.1", 0), a("n2.example", "10.1.0.2", 0)];
    const world = new World(() => ({ ...twoServices, additionals }));
    expect(await world.places()).toHaveLength(2);
    expect(world.servers.log).toHaveLength(1);
  });

  it("additional addresses of one target are not used for another", async () => {
    const world = new World(
      zone({
        [`SRV ${SERVICE}`]: { ...twoServices, additionals: [a("n1.example", "10.1.0.1")] },
        "A n2.example": { answers: [a("n2.example", "10.1.0.2")] },
      }),
    );
    expect(await world.places()).toEqual(["10.1.0.1:7001", "10.1.0.2:7002"]);
    expect(world.servers.asked()).toEqual([`SRV ${SERVICE}`, "A n2.example"]);
  });

  it("additional addresses of one family are completed if a target has only the other one", async () => {
    const world = new World(
      zone({
        [`SRV ${SERVICE}`]: {
          ...twoServices,
          additionals: [a("n1.example", "10.1.0.1"), aaaa("n1.example", "fd00::1"), a("n2.example", "10.1.0.2")],
        },
        "AAAA n2.example": { answers: [aaaa("n2.example", "fd00::2")] },
      }),
    );
    const places = ["10.1.0.1:7001", "10.1.0.2:7002", "[fd00::1]:7001", "[fd00::2]:7002"];
    expect(await world.places()).toEqual(places);
    expect(world.servers.asked()).toEqual([`SRV ${SERVICE}`, "AAAA n2.example"]);
  });

  it("additional addresses of one family do not hide a target that has only the other one", async () => {
    const world = new World(
      zone({
        [`SRV ${SERVICE}`]: { ...twoServices, additionals: [a("n1.example", "10.1.0.1")] },
        "AAAA n2.example": { answers: [aaaa("n2.example", "fd00::2")] },
      }),
    );
    expect(await world.places()).toEqual(["10.1.0.1:7001", "[fd00::2]:7002"]);
    expect(world.servers.asked()).toEqual([`SRV ${SERVICE}`, "A n2.example", "AAAA n2.example"]);
  });

  it("additional addresses of an unwanted family are ignored", async () => {
    const world = new World(() => ({
      answers: [srv(SERVICE, "n1.example", 7001)],
      additionals: [a("n1.example", "10.1.0.1"), aaaa("n1.example", "fd00::1")],
    }));
    expect(await world.places({ type: "AAAA" })).toEqual(["[fd00::1]:7001"]);
  });
});

describe("targets without additional addresses", () => {
  const separate = {
    [`SRV ${SERVICE}`]: twoServices,
    "A n1.example": { answers: [a("n1.example", "10.1.0.1", 600)] },
    "A n2.example": { answers: [a("n2.example", "10.1.0.2", 600)] },
  };

  it("targets are queried for both families at the same time", async () => {
    const world = new World(
      zone({ ...separate, "AAAA n1.example": { answers: [aaaa("n1.example", "fd00::1")] }, "A n2.example": {} }),
    );
    expect(await world.places()).toEqual(["10.1.0.1:7001", "[fd00::1]:7001"]);
    expect(world.servers.log.map(({ at }) => at)).toEqual([0, 1, 1, 1, 1]);
  });

  it("targets are not queried again before their TTL has passed, even if the service is", async () => {
    const world = new World(zone(separate));
    const { listings } = world.subscribe({ type: "A", maxPollMs: 60_000 });
    await world.clock.advance(180_100);
    expect(listings).toEqual([["10.1.0.1:7001", "10.1.0.2:7002"]]);
    expect(world.servers.asked().filter((asked) => asked.startsWith("SRV"))).toHaveLength(4);
    expect(world.servers.asked().filter((asked) => !asked.startsWith("SRV"))).toHaveLength(2);
  });

  it("at most 32 queries for targets run at once", async () => {
    const answers = Array.from({ length: 300 }, (_, index) => srv(SERVICE, `n${index}.example`, 7000 + index));
    const world = new World(({ type, name }) =>
      type === "SRV" ? { answers } : { answers: [a(name, "10.1.0.1")], afterMs: 10 },
    );
    let most = 0;
    const found = world.discovery({ type: "A" }).lookup();
    void found.then(() => {});
    for (let time = 0; time < 150; time++) {
      await world.clock.advance(1);
      most = Math.max(most, world.servers.open);
    }
    expect(await found).toHaveLength(300);
    expect(most).toBe(32);
  });

  it("targets without addresses are left out and reported once, by name", async () => {
    const world = new World(zone({ ...separate, "A n2.example": noSuchName }));
    const { listings } = world.subscribe({ type: "A" });
    await world.clock.advance(200_000);
    expect(listings).toEqual([["10.1.0.1:7001"]]);
    expect(world.problems).toMatchObject([
      { code: "MALFORMED_RECORD", message: expect.stringContaining("n2.example") },
    ]);
  });

  it("targets whose queries fail are left out and reported, and the others are listed", async () => {
    const world = new World(zone({ ...separate, "A n2.example": { rcode: SERVFAIL } }));
    expect(await world.places({ type: "A" })).toEqual(["10.1.0.1:7001"]);
    expect(world.problems).toMatchObject([
      { code: "UNAVAILABLE", message: expect.stringMatching(/n2\.example.*SERVFAIL/) },
    ]);
  });

  it("targets keep their last known addresses if later queries fail", async () => {
    let works = true;
    const records = zone({ ...separate, "A n2.example": { answers: [a("n2.example", "10.1.0.2", 2)] } });
    const world = new World((query) => (works || query.name !== "n2.example" ? records(query) : { rcode: SERVFAIL }));
    const { listings, error } = world.subscribe({ type: "A" });
    await world.clock.advance(1000);
    works = false;
    await world.clock.advance(30_000);
    expect(listings).toEqual([["10.1.0.1:7001", "10.1.0.2:7002"]]);
    expect(error()).toBeUndefined();
    expect(world.problems).toHaveLength(1);
  });

  it("a lookup fails if the queries for all targets fail", async () => {
    const failing = { rcode: SERVFAIL };
    const world = new World(zone({ ...separate, "A n1.example": failing, "A n2.example": failing }));
    await expect(world.lookup({ type: "A" })).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("a lookup fails if some targets never answer, because the listing would be incomplete", async () => {
    const world = new World((query) => (query.name === "n2.example" ? undefined : zone(separate)(query)));
    const late = { code: "TIMED_OUT", message: expect.stringContaining("n2.example") };
    await expect(world.lookup({ type: "A" })).rejects.toMatchObject(late);
    expect(world.clock.now()).toBe(3000);
  });

  it("targets keep their last known addresses if later queries time out", async () => {
    let works = true;
    const records = zone({ ...separate, "A n2.example": { answers: [a("n2.example", "10.1.0.2", 2)] } });
    const world = new World((query) => (works || query.name !== "n2.example" ? records(query) : undefined));
    const { listings, error } = world.subscribe({ type: "A" });
    await world.clock.advance(1000);
    works = false;
    await world.clock.advance(30_000);
    expect(listings).toEqual([["10.1.0.1:7001", "10.1.0.2:7002"]]);
    expect(error()).toBeUndefined();
    expect(world.problems).toMatchObject([{ code: "TIMED_OUT" }]);
  });

  it("addresses of targets are removed from the cache with their service", async () => {
    let services: ReturnType<Behaviour> = twoServices;
    const world = new World((query) => (query.type === "SRV" ? services : zone(separate)(query)));
    const discovery = world.discovery({ type: "A" });
    await world.clock.settle(discovery.lookup());
    services = noSuchName;
    expect(await world.clock.settle(discovery.lookup())).toEqual([]);
    services = twoServices;
    expect(await world.clock.settle(discovery.lookup())).toHaveLength(2);
    expect(world.servers.asked().filter((asked) => asked.startsWith("A "))).toHaveLength(4);
  });
});
