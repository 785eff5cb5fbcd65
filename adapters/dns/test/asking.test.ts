import { isDiscoveryError } from "@rollcall/core";
import { describe, expect, it } from "vitest";
import { a, NXDOMAIN, REFUSED, type Reply, respond, SERVFAIL } from "./support/replies.js";
import type { Behaviour } from "./support/simulated-servers.js";
import { World } from "./support/world.js";

const NAME = "orders.example";
const [ONE, TWO, THREE] = ["10.0.0.1:53", "10.0.0.2:53", "10.0.0.3:53"] as const;
const options = { name: NAME, port: 7337, type: "A", url: [ONE, TWO] } as const;
const good = { answers: [a(NAME, "10.1.0.1")] };
const other = { answers: [a(NAME, "10.6.6.6")] };
const refused = { error: Object.assign(new Error("connect ECONNREFUSED"), { code: "ECONNREFUSED" }) };

async function failing(world: World, more = {}) {
  const error = await world.lookup({ ...options, ...more }).catch((thrown) => thrown);
  if (!isDiscoveryError(error)) throw new Error(`expected a DiscoveryError, got ${JSON.stringify(error)}`);
  return error;
}

describe("a question", () => {
  it("a query asks for recursion and announces 1232 bytes with EDNS", async () => {
    const world = new World(() => good);
    await world.lookup(options);
    expect(world.servers.log).toMatchObject([
      { way: "udp", name: NAME, type: "A", udpBytes: 1232, recursionDesired: true },
    ]);
  });

  it("a query has an unpredictable id", async () => {
    const world = new World(() => good);
    for (let time = 0; time < 20; time++) await world.lookup(options);
    const ids = world.servers.log.map(({ id }) => id);
    expect(new Set(ids).size).toBeGreaterThan(15);
    expect(ids.filter((id, index) => id === (ids[index - 1] ?? 0) + 1).length).toBeLessThan(3);
  });

  it("a query is repeated without EDNS for a server that does not support it", async () => {
    for (const rcode of [1, 4]) {
      const world = new World(({ udpBytes }) => (udpBytes === undefined ? good : { rcode, questions: [] }));
      expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
    }
  });
});

describe("networks that drop EDNS", () => {
  const dropping: Behaviour = ({ udpBytes }) => (udpBytes === undefined ? good : undefined);

  it("a query goes without EDNS after the first time-out", async () => {
    const world = new World(dropping);
    expect(await world.places({ ...options, url: [ONE] })).toEqual(["10.1.0.1:7337"]);
    expect(world.servers.log.map(({ at, udpBytes }) => [at, udpBytes])).toEqual([
      [0, 1232],
      [500, undefined],
    ]);
  });

  it("the time-out for EDNS is paid once in a lookup", async () => {
    const world = new World((query) => dropping(query) && (query.name === NAME ? good : { rcode: NXDOMAIN }));
    const searchDomains = ["a.example", "b.example", "c.example"];
    expect(await world.places({ ...options, url: [ONE], ndots: 5, searchDomains })).toEqual(["10.1.0.1:7337"]);
    expect(world.clock.now()).toBeLessThan(600);
  });

  it("the loss of EDNS queries is detected with several servers, too", async () => {
    const world = new World(dropping);
    for (const server of [TWO, THREE]) world.servers.serve(server, dropping);
    expect(await world.places({ ...options, url: [ONE, TWO, THREE] })).toEqual(["10.1.0.1:7337"]);
  });
});

describe("replies", () => {
  const strangers: Record<string, (id: number) => Reply> = {
    "has another id": (id) => ({ ...other, id: (id + 1) % 0x1_0000 }),
    "repeats another name": () => ({ ...other, questions: [{ name: "evil.example", type: "A", class: "IN" }] }),
    "repeats another type": () => ({ ...other, questions: [{ name: NAME, type: "TXT", class: "IN" }] }),
    "repeats another class": () => ({ ...other, questions: [{ name: NAME, type: "A", class: "CH" }] }),
    "repeats no question": () => ({ ...other, questions: [] }),
    "repeats two questions": () => ({
      ...other,
      questions: [
        { name: NAME, type: "A", class: "IN" },
        { name: NAME, type: "A", class: "IN" },
      ],
    }),
  };
  it.each(Object.entries(strangers))("a reply that %s is ignored, and the next one is used", async (_, stranger) => {
    const world = new World(({ id }) => [
      { ...stranger(id), afterMs: 1 },
      { ...good, afterMs: 2 },
    ]);
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
    expect(world.clock.now()).toBeLessThan(10);
  });

  it("a reply that is a query is ignored", async () => {
    const world = new World(({ bytes }) => [
      { bytes, afterMs: 1 },
      { ...good, afterMs: 2 },
    ]);
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
  });

  it("a message that is too short or random is ignored", async () => {
    const noise = [Buffer.alloc(0), Buffer.from("hello"), Buffer.alloc(400, 0xff)];
    const world = new World(() => [...noise.map((bytes) => ({ bytes, afterMs: 1 })), { ...good, afterMs: 2 }]);
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
  });

  it("a reply may have the name in another case", async () => {
    const world = new World(() => ({
      answers: [a("ORDERS.Example", "10.1.0.1")],
      questions: [{ name: "Orders.EXAMPLE", type: "A", class: "IN" }],
    }));
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
  });

  it("a reply about another name is a failure of the server, not an empty listing", async () => {
    const world = new World(() => ({ answers: [a("other.example", "10.6.6.6")] }));
    world.servers.serve(TWO, () => good);
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
    const error = await failing(world, { url: [ONE] });
    expect(error).toMatchObject({ code: "INVALID_RESPONSE", message: expect.stringContaining("other.example") });
  });
});

describe("truncated answers", () => {
  it("a truncated answer is queried again by TCP", async () => {
    const world = new World(({ way }) => (way === "udp" ? { ...other, isTruncated: true } : good));
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
    expect(world.servers.log.map(({ way }) => way)).toEqual(["udp", "tcp"]);
  });

  it("an answer with missing bytes is detected even without the TC bit, so that no record is lost", async () => {
    const three = { answers: ["10.1.0.1", "10.1.0.2", "10.1.0.3"].map((address) => a(NAME, address)) };
    const whole = respond({ id: 1, name: NAME, type: "A" }, three).length;
    for (let length = whole - 1; length >= 12; length--) {
      const world = new World((query) =>
        query.way === "tcp" ? three : { bytes: respond(query, three).subarray(0, length) },
      );
      const asked = world.places({ ...options, url: [ONE], timeoutMs: 100 });
      // Cut within the question, the message is no reply to the query, so it is ignored.
      if (length < 12 + NAME.length + 6) await expect(asked).rejects.toMatchObject({ code: "TIMED_OUT" });
      else expect(await asked, `${length} of ${whole} bytes`).toHaveLength(3);
    }
  });

  it("an answer whose header has too small a record count is detected", async () => {
    const three = { answers: ["10.1.0.1", "10.1.0.2", "10.1.0.3"].map((address) => a(NAME, address)) };
    const world = new World((query) => {
      const bytes = respond(query, three);
      if (query.way === "udp") bytes.writeUInt16BE(2, 6);
      return { bytes };
    });
    expect(await world.places(options)).toHaveLength(3);
  });

  it("an answer that is truncated even by TCP is a failure", async () => {
    const error = await failing(new World(() => ({ ...other, isTruncated: true })), { url: [ONE] });
    expect(error).toMatchObject({ code: "INVALID_RESPONSE", message: expect.stringContaining(ONE) });
  });

  it("an answer comes from the next server if TCP is closed on the first", async () => {
    const world = new World(({ way }) => (way === "udp" ? { ...other, isTruncated: true } : refused));
    world.servers.serve(TWO, () => good);
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
    expect(world.clock.now()).toBeLessThan(10);
  });

  it("a lookup does not hang if a server never answers by TCP", async () => {
    const world = new World(({ way }) => (way === "udp" ? { ...other, isTruncated: true } : undefined));
    expect(await failing(world, { url: [ONE] })).toMatchObject({ code: "TIMED_OUT" });
    expect(world.clock.now()).toBe(3000);
    world.servers.serve(TWO, () => good);
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
  });
});

it("the option preferTcp sends no datagram", async () => {
  const world = new World(() => good);
  expect(await world.places({ ...options, preferTcp: true })).toEqual(["10.1.0.1:7337"]);
  expect(world.servers.log.map(({ way }) => way)).toEqual(["tcp"]);
});

describe("silent servers", () => {
  it("a silent server is followed by the next one after retransmitMs", async () => {
    const world = new World();
    world.servers.serve(TWO, () => good);
    expect(await world.places({ ...options, retransmitMs: 200 })).toEqual(["10.1.0.1:7337"]);
    expect(world.servers.log.map(({ server, at }) => [server, at])).toEqual([
      [ONE, 0],
      [TWO, 200],
    ]);
  });

  it("a silent server is queried again at growing intervals", async () => {
    const world = new World();
    await failing(world, { url: [ONE], timeoutMs: 5000 });
    expect(world.servers.log.map(({ at }) => at)).toEqual([0, 500, 1500, 3500]);
  });

  it("a slow server can still answer while others are queried", async () => {
    const world = new World(() => ({ ...good, afterMs: 700 }));
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
    expect(world.clock.now()).toBe(700);
    expect(world.servers.log.map(({ server }) => server)).toEqual([ONE, TWO]);
  });

  it("a silent server delays a lookup once, whatever the number of queries", async () => {
    const world = new World();
    world.servers.serve(TWO, ({ name }) => (name === NAME ? good : { rcode: NXDOMAIN }));
    await world.lookup({ ...options, ndots: 5, searchDomains: ["a.example", "b.example", "c.example"] });
    expect(world.servers.log.filter(({ server }) => server === TWO)).toHaveLength(4);
    // The first negative response waits for half of the timeout. Queries that began meanwhile end one interval later.
    expect(world.clock.now()).toBeLessThan(1_500 + 600);
  });

  it("a lookup fails in time and names the servers if all are silent", async () => {
    const world = new World();
    const error = await failing(world, { timeoutMs: 2000 });
    expect(world.clock.now()).toBe(2000);
    expect(error).toMatchObject({ code: "TIMED_OUT", retryable: true, adapter: "dns(orders.example:7337)" });
    for (const server of [ONE, TWO]) expect(error.message).toContain(server);
  });

  it("a time-out distinguishes silent servers from failed ones", async () => {
    const world = new World();
    world.servers.serve(TWO, () => ({ rcode: SERVFAIL }));
    const error = await failing(world);
    expect(error.code).toBe("TIMED_OUT");
    expect(error.message).toMatch(/10\.0\.0\.1:53 did not respond to .*10\.0\.0\.2:53 .*SERVFAIL/);
    expect(world.servers.asked(TWO)).toHaveLength(1);
  });
});

describe("failing servers", () => {
  const failures = { SERVFAIL: { rcode: SERVFAIL }, REFUSED: { rcode: REFUSED }, ECONNREFUSED: refused } as const;

  it.each(Object.entries(failures))("after an error (%s) the next server is queried at once", async (_, deed) => {
    const world = new World(() => deed);
    world.servers.serve(TWO, () => good);
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
    expect(world.clock.now()).toBeLessThan(10);
  });

  it.each([
    ["SERVFAIL", "UNAVAILABLE"],
    ["REFUSED", "FORBIDDEN"],
    ["ECONNREFUSED", "UNAVAILABLE"],
  ] as const)("a lookup fails if all servers fail with %s: %s", async (what, code) => {
    const world = new World(() => failures[what]);
    world.servers.serve(TWO, () => failures[what]);
    const error = await failing(world);
    expect(error).toMatchObject({ code, retryable: true });
    expect(error.message).toMatch(new RegExp(`10\\.0\\.0\\.1:53 .*${what}.*10\\.0\\.0\\.2:53 .*${what}`));
    // The adapter does not retry. Core does.
    expect(world.servers.log).toHaveLength(2);
  });

  it("an error without the question is accepted", async () => {
    const world = new World(() => ({ rcode: SERVFAIL, questions: [] }));
    expect(await failing(world, { url: [ONE] })).toMatchObject({ code: "UNAVAILABLE" });
  });

  it("different errors of the servers have the code UNAVAILABLE", async () => {
    const world = new World(() => ({ rcode: SERVFAIL }));
    world.servers.serve(TWO, () => ({ rcode: REFUSED }));
    world.servers.serve(THREE, () => ({ rcode: 9 }));
    const error = await failing(world, { url: [ONE, TWO, THREE] });
    expect(error.code).toBe("UNAVAILABLE");
    expect(error.message).toMatch(/SERVFAIL.*REFUSED.*code 9/);
  });

  it("an answer with records of a name that does not exist is a failure", async () => {
    const world = new World(() => ({ ...good, rcode: NXDOMAIN }));
    expect(await failing(world, { url: [ONE] })).toMatchObject({ code: "INVALID_RESPONSE" });
  });

  it("a referral to other servers is a failure, not an empty listing", async () => {
    const world = new World(() => ({
      isAuthoritative: false,
      authorities: [{ type: "NS", name: "example", ttl: 60, data: "ns.example" }],
    }));
    const error = await failing(world, { url: [ONE] });
    expect(error).toMatchObject({
      code: "INVALID_RESPONSE",
      message: expect.stringContaining("refers to other servers"),
    });
  });
});

it("an abort ends all queries with its reason", async () => {
  const world = new World();
  const abort = new AbortController();
  const lookup = world.discovery(options).lookup({ signal: abort.signal });
  lookup.catch(() => {});
  await world.clock.advance(1700);
  expect(world.servers.open).toBeGreaterThan(1);
  abort.abort("enough");
  await expect(lookup).rejects.toBe("enough");
});
