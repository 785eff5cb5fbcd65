import { describe, expect, it } from "vitest";
import { parseResolvConf } from "../src/net/resolv-conf.js";
import { candidates } from "../src/wire/names.js";
import { a, cname, NXDOMAIN, REFUSED, SERVFAIL, soa, srv } from "./support/replies.js";
import type { Behaviour, Deed } from "./support/simulated-servers.js";
import { World } from "./support/world.js";

const [STAGING, CORP, BARE] = ["orders.staging.test", "orders.corp.test", "orders"];
const HOSTS: Record<string, string> = { [STAGING]: "10.1.0.1", [CORP]: "10.2.0.1", [BARE]: "10.3.0.1" };
const SERVERS = ["10.0.0.1:53", "10.0.0.2:53", "10.0.0.3:53"] as const;
const options = { name: BARE, port: 7337, type: "A", searchDomains: ["staging.test", "corp.test"] } as const;
const records = (name: string) => ({ answers: [a(name, HOSTS[name] as string)] });
const placesOf = (name: string) => [`${HOSTS[name]}:7337`];
const except =
  (odd: string, deed: Deed | undefined): Behaviour =>
  ({ name }) =>
    name === odd ? deed : records(name);

const FAULTS = {
  SERVFAIL: { rcode: SERVFAIL },
  REFUSED: { rcode: REFUSED },
  FORMERR: { rcode: 1 },
  NOTIMP: { rcode: 4 },
  "an empty response without authority or recursion": { isAuthoritative: false },
  silence: undefined,
};
const LATER_DOMAIN = "A later search domain has the name";
const CLOSED = { error: new Error("connect ECONNREFUSED") };

// `__res_context_search` in resolv/res_query.c.
describe("the search follows glibc", () => {
  it.each([1_200, 2_900])("a search domain that responds after %i ms wins over later names", async (afterMs) => {
    const world = new World(except(STAGING, { ...records(STAGING), afterMs }));
    expect(await world.places(options)).toEqual(placesOf(STAGING));
    expect(world.problems).toEqual([]);
  });

  it.each(Object.entries(FAULTS).filter(([what]) => what !== "SERVFAIL"))(
    "%s of a search domain is reported, and leaves only the name itself",
    async (_, deed) => {
      const world = new World(except(STAGING, deed));
      expect(await world.places(options)).toEqual(placesOf(BARE));
      expect(world.problems).toMatchObject([{ message: expect.stringContaining(STAGING) }]);
    },
  );

  it.each(Object.entries(FAULTS))("the search domains follow after %s for the name itself", async (_, deed) => {
    expect(await new World(except(BARE, deed)).places({ ...options, ndots: 0 })).toEqual(placesOf(STAGING));
  });

  it("a lookup times out if a search domain is silent and only a later one has the name", async () => {
    const world = new World(({ name }) => ({ [CORP]: records(CORP), [BARE]: { rcode: NXDOMAIN } })[name]);
    await expect(world.lookup(options)).rejects.toMatchObject({ code: "TIMED_OUT" });
    expect(world.clock.now()).toBe(3_000);
  });

  it.each(["SERVFAIL", "REFUSED"] as const)("a single %s does not lead to another name", async (fault) => {
    let queries = 0;
    const world = new World(({ name }) => (queries++ === 0 ? FAULTS[fault] : records(name)));
    expect(await world.places(options)).toEqual(placesOf(STAGING));
  });

  it.each([
    [FAULTS.REFUSED, FAULTS.SERVFAIL, CORP],
    [FAULTS.SERVFAIL, FAULTS.REFUSED, BARE],
    [FAULTS.SERVFAIL, CLOSED, CORP],
    [FAULTS.SERVFAIL, undefined, CORP],
  ])("the last response of two servers decides: after %j and %j, the next name is %s", async (first, second, next) => {
    const world = new World(except(STAGING, first));
    world.servers.serve(SERVERS[1], except(STAGING, second));
    const result = await world.places({ ...options, url: SERVERS.slice(0, 2) }).catch(String);
    expect(result).toEqual(next === CORP ? expect.stringContaining(LATER_DOMAIN) : placesOf(BARE));
  });

  it("an alias without addresses ends the search, unless its target does not exist", async () => {
    const alias = { answers: [cname(STAGING, "other.test")], authorities: [soa("test", 30)] };
    expect(await new World(except(STAGING, alias)).places(options)).toEqual([]);
    expect(await new World(except(STAGING, { ...alias, rcode: NXDOMAIN })).places(options)).toEqual(placesOf(CORP));
  });

  it("the search continues in a network that drops queries for AAAA", async () => {
    const world = new World((query) => (query.type === "A" ? except(STAGING, { rcode: NXDOMAIN })(query) : undefined));
    expect(await world.places({ ...options, type: "both" })).toEqual(placesOf(CORP));
  });

  it("the targets of SRV records are resolved after a silent search domain", async () => {
    const world = new World(
      ({ name }) => ({ [BARE]: { answers: [srv(BARE, CORP, 7337)] }, [CORP]: records(CORP) })[name],
    );
    expect(await world.places({ name: BARE, type: "A", searchDomains: ["staging.test"] })).toEqual(placesOf(CORP));
  });

  it.each([
    ["search staging.test . corp.test", [STAGING, BARE, CORP]],
    ["search staging.test\noptions no-tld-query", [STAGING]],
    ["options no-tld-query", [BARE]],
  ])("the resolv.conf %j gives the names %j", (text, names) => {
    expect(candidates(BARE, parseResolvConf(text))).toEqual(names);
  });
});

describe("unlike in glibc, after a search domain has failed,", () => {
  it("a lookup does not list the nodes of a later domain, and names the option that does", async () => {
    const world = new World(except(STAGING, FAULTS.SERVFAIL));
    await expect(world.lookup(options)).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: expect.stringMatching(/SERVFAIL.*orders\.staging\.test.*the full name with a dot at its end/),
    });
    expect(await world.places({ ...options, name: `${CORP}.` })).toEqual(placesOf(CORP));
  });

  it("a lookup does not follow the SRV records of a later domain", async () => {
    const world = new World(({ name, type }) => {
      if (name === STAGING) return FAULTS.SERVFAIL;
      return type === "SRV" ? { answers: [srv(name, CORP, 7337)] } : records(name);
    });
    const { port: _, ...bySrv } = options;
    await expect(world.lookup(bySrv)).rejects.toThrow(LATER_DOMAIN);
  });

  it("an empty response for the other address type does not lead to a later domain", async () => {
    const empty = { authorities: [soa("test", 30)] };
    const world = new World((query) => (query.type === "A" ? except(STAGING, FAULTS.SERVFAIL)(query) : empty));
    await expect(world.lookup({ ...options, type: "both" })).rejects.toThrow(LATER_DOMAIN);
  });

  it("a later domain counts if the query for the other address type has shown that the name does not exist", async () => {
    const missing = { rcode: NXDOMAIN };
    const world = new World((query) => (query.type === "A" ? except(STAGING, FAULTS.SERVFAIL)(query) : missing));
    expect(await world.places({ ...options, type: "both" })).toEqual(placesOf(CORP));
  });

  it("the name itself still counts, because it can be a full name", async () => {
    const world = new World(({ name }) => (name === BARE ? records(name) : FAULTS.SERVFAIL));
    expect(await world.places(options)).toEqual(placesOf(BARE));
    expect(world.problems).toMatchObject([{ message: expect.stringContaining(STAGING) }]);
  });
});

// `send_dg` in resolv/res_send.c. FORMERR is the exception: glibc asks no other server after it.
describe("the choice of the name server follows glibc", () => {
  it.each(Object.entries({ ...FAULTS, "a closed port": CLOSED }))(
    "one bad name server of three does not change the listing: %s",
    async (_, deed) => {
      for (const bad of SERVERS) {
        const world = new World();
        for (const server of SERVERS)
          world.servers.serve(server, server === bad ? () => deed : except(STAGING, { rcode: NXDOMAIN }));
        expect(await world.places({ ...options, url: SERVERS })).toEqual(placesOf(CORP));
        expect(world.problems).toEqual([]);
      }
    },
  );

  it("a slow server wins over a later one that does not know the name", async () => {
    const world = new World(except(STAGING, { ...records(STAGING), afterMs: 1_400 }));
    world.servers.serve(SERVERS[1], except(STAGING, { rcode: NXDOMAIN }));
    expect(await world.places({ ...options, url: SERVERS })).toEqual(placesOf(STAGING));
  });

  it("a server that fails for one name is still the first for the next name", async () => {
    const world = new World(except(STAGING, FAULTS.REFUSED));
    world.servers.serve(SERVERS[1], () => ({ rcode: NXDOMAIN }));
    expect(await world.places({ ...options, url: SERVERS })).toEqual(placesOf(CORP));
  });
});
