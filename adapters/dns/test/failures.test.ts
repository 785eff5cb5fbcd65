import type { DiscoveryError } from "@rollcall/core";
import type { Answer } from "dns-packet";
import { describe, expect, it } from "vitest";
import { a, aaaa, cname, NXDOMAIN, REFUSED, type Reply, respond, SERVFAIL, soa, srv } from "./support/replies.js";
import type { Behaviour, Deed, Heard } from "./support/simulated-servers.js";
import { SERVER, SERVICE, World } from "./support/world.js";

const NAME = "orders.example";
const OTHER = "10.0.0.2:53";
const options = { name: NAME, port: 7337, type: "A" } as const;
const good = { answers: [a(NAME, "10.1.0.1")] };
const ns: Answer = { type: "NS", name: "example", ttl: 60, data: "ns.example" };
const [RECURSIVE, UPDATE] = [0x0080, 5 << 11];

/** A reply with further bits in the flags of its header. */
const flagged = (bits: number, reply: Reply) => (query: Heard) => {
  const bytes = respond(query, reply);
  bytes.writeUInt16BE(bytes.readUInt16BE(2) | bits, 2);
  return { bytes };
};

/** A reply with a record of the queried type that has only three bytes. */
function withShortRecord(query: Heard, ...answers: Answer[]): Deed {
  const data = Buffer.from([250, 251, 252]);
  const bytes = respond(query, { answers: [{ type: "NULL", name: query.name, data }, ...answers] });
  bytes.writeUInt16BE(query.type === "SRV" ? 33 : 1, bytes.indexOf(data) - 10);
  return { bytes };
}

const failureOf = (world: World, more = {}): Promise<DiscoveryError> =>
  world.lookup({ ...options, ...more }).then(
    () => expect.unreachable(),
    (error) => error,
  );

describe("the error of a lookup", () => {
  it.each<[string, string, RegExp, Behaviour]>([
    ["REFUSED", "FORBIDDEN", /allow this host/, () => ({ rcode: REFUSED })],
    ["SERVFAIL", "UNAVAILABLE", /check its log, and the zone/, () => ({ rcode: SERVFAIL })],
    ["FORMERR", "INVALID_RESPONSE", /\(FORMERR\); check its log/, () => ({ rcode: 1 })],
    ["NOTIMP", "INVALID_RESPONSE", /\(NOTIMP\)/, () => ({ rcode: 4 })],
    ["a truncated response", "INVALID_RESPONSE", /truncated/, () => ({ isTruncated: true })],
    [
      "surplus bytes",
      "INVALID_RESPONSE",
      /damaged response: 2 bytes/,
      (query) => ({ bytes: Buffer.concat([respond(query, good), Buffer.alloc(2)]) }),
    ],
    [
      "a lame response",
      "INVALID_RESPONSE",
      /neither authoritative.*set a recursive/,
      () => ({ isAuthoritative: false }),
    ],
    ["records with NXDOMAIN", "INVALID_RESPONSE", /does not exist/, () => ({ ...good, rcode: NXDOMAIN })],
    ["an alias of itself", "INVALID_RESPONSE", /loop/, () => ({ answers: [cname(NAME, NAME)] })],
    ["an alias of the root", "INVALID_RESPONSE", /not a host name/, () => ({ answers: [cname(NAME, ".")] })],
    [
      "an address as an alias",
      "INVALID_RESPONSE",
      /10\.1\.0\.1 as an alias.*use an address record/,
      () => ({ answers: [cname(NAME, "10.1.0.1")] }),
    ],
  ])("after %s, the error is %s and names the server, the cause and the query", async (_, code, why, behaviour) => {
    const error = await failureOf(new World(behaviour));
    expect(error.code).toBe(code);
    expect(error.message).toMatch(new RegExp(`^dns\\(${NAME}:7337\\): ${SERVER} .*${why.source}.* A of ${NAME}\\.$`));
  });

  it.each([
    ["EHOSTUNREACH", /; .*check routes/],
    ["ENETUNREACH", /; .*check routes/],
    ["EADDRNOTAVAIL", /; .*no address/],
    ["EAFNOSUPPORT", /; .*IP version/],
    ["EINVAL", /; .*interface/],
    ["ENETDOWN", /; .*is down/],
    ["EACCES", /; .*firewall/],
    ["EPERM", /; .*firewall/],
    ["EMFILE", /; .*open files/],
    ["EOTHER", /\.$/],
  ])("the socket error %s is the cause of the error, with its advice", async (code, advice) => {
    const cause = Object.assign(new Error(code), { code });
    const error = await failureOf(new World(() => ({ error: cause })));
    expect(error).toMatchObject({ code: "UNAVAILABLE", cause });
    expect(error.message).toMatch(new RegExp(`\\(${code}\\)${advice.source}`));
  });

  it.each([
    [[REFUSED, REFUSED, REFUSED], "FORBIDDEN"],
    [[REFUSED, REFUSED, 9], "UNAVAILABLE"],
    [[REFUSED, SERVFAIL, undefined], "TIMED_OUT"],
  ])("servers with the response codes %j give %s, with each failure as a cause", async (rcodes, code) => {
    const world = new World();
    const url = rcodes.map((_, index) => `10.0.0.${index + 1}:53`);
    for (const [index, rcode] of rcodes.entries())
      world.servers.serve(url[index] as string, () => (rcode ? { rcode } : undefined));
    const cause = url
      .filter((_, index) => rcodes[index])
      .map((server) => ({ message: expect.stringContaining(server) }));
    expect(await failureOf(world, { url })).toMatchObject({ code, cause });
  });

  it("a timeout names the silent servers, the query, the time and the advice", async () => {
    const { message } = await failureOf(new World(), { url: [SERVER, OTHER], timeoutMs: 9000 });
    expect(message).toMatch(
      /:53 and 10\.0\.0\.2:53 .* A of orders\.example within 9000 ms; .*firewalls allow UDP and TCP\.$/,
    );
  });

  it("a refused alias names the two ways to resolve it, but any other failure of an alias stays as it is", async () => {
    const failing = (rcode: number) =>
      new World(({ name }) => (name === NAME ? { answers: [cname(NAME, "b.test")] } : { rcode }));
    expect((await failureOf(failing(REFUSED))).message).toMatch(/recursors.*option url/);
    expect((await failureOf(failing(SERVFAIL))).code).toBe("UNAVAILABLE");
  });

  it("a chain of eight aliases is followed, and the error for a longer one lists it", async () => {
    const chain = (length: number) =>
      new World(({ name }) => {
        const step = name === NAME ? 0 : Number.parseInt(name, 10);
        return { answers: [step < length ? cname(name, `${step + 1}.test`) : a(name, "10.1.0.1")] };
      });
    expect(await chain(8).places(options)).toEqual(["10.1.0.1:7337"]);
    expect((await failureOf(chain(9))).message).toMatch(/more than 8 \(orders\.example, 1\.test, .*CNAME/);
  });

  it("the error for a later search domain has the failure of the earlier one as its cause", async () => {
    const world = new World(({ name }) => (name === NAME ? good : { rcode: SERVFAIL }));
    const { cause } = await failureOf(world, { name: "orders", searchDomains: ["a.test", "example"] });
    expect(cause).toMatchObject({ message: expect.stringMatching(/SERVFAIL.*orders\.a\.test$/) });
  });

  it("a timeout of one target is the error, although another target has failed before", async () => {
    const answers = ["refused", "silent"].map((target) => srv(NAME, target, 1));
    const world = new World(({ name }) => ({ [NAME]: { answers }, refused: { rcode: REFUSED } })[name]);
    expect((await failureOf(world, { port: undefined })).code).toBe("TIMED_OUT");
  });

  it("the targets of SRV records have the whole timeout again after a silent search domain", async () => {
    const world = new World(({ name }) => (name === "orders" ? { answers: [srv(name, "n1.example", 1)] } : undefined));
    const error = await failureOf(world, { name: "orders", port: undefined, searchDomains: ["a.test"] });
    expect([error.code, world.clock.now()]).toEqual(["TIMED_OUT", 6000]);
    expect(error.message).toContain("A of n1.example");
  });
});

describe("responses without records", () => {
  const distant = { isAuthoritative: false };

  it.each<[string, Behaviour]>([
    ["comes from a recursive resolver", flagged(RECURSIVE, distant)],
    ["has an SOA record beside NS records", flagged(RECURSIVE, { ...distant, authorities: [ns, soa("example", 30)] })],
    ["is authoritative, with NS records", () => ({ authorities: [ns] })],
    ["has additional records", () => ({ ...distant, additionals: [a("ns.example", "10.0.0.9")] })],
    ["says NXDOMAIN without authority", () => ({ ...distant, rcode: NXDOMAIN, authorities: [ns] })],
    ["says NXDOMAIN for an alias", () => ({ rcode: NXDOMAIN, answers: [cname(NAME, "b.example")] })],
    [
      "has another type of the name",
      () => ({ ...distant, answers: [a("b.example", "10.6.6.6"), aaaa(NAME, "fd00::1")] }),
    ],
  ])("a response that %s is an empty listing, without a further query", async (_, behaviour) => {
    const world = new World(behaviour);
    expect([await world.lookup(options), world.servers.log.length]).toEqual([[], 1]);
  });

  it.each<[string, Behaviour, string[]]>([
    ["a referral", flagged(RECURSIVE, { ...distant, authorities: [ns] }), ["a.test", "a.test", "b.test", ""]],
    ["a lame response", () => distant, ["a.test", "a.test", ""]],
    ["an unreadable record", (query) => withShortRecord(query), ["a.test"]],
    ["an alias and an unreadable record", (query) => withShortRecord(query, cname(query.name, "b.test")), ["a.test"]],
    ["an alias that is queried in vain", ({ name }) => ({ answers: [cname(name, "gone")] }), ["a.test", "gone"]],
  ])("after %s in the first search domain, the search queries only what can still count", async (_, first, domains) => {
    const world = new World((query) => (query.name === "orders.a.test" ? first(query) : { rcode: NXDOMAIN }));
    await world.lookup({ ...options, name: "orders", searchDomains: ["a.test", "b.test"] }).catch(() => {});
    expect(world.servers.log.map(({ name }) => name.replace(/^orders\.?/, ""))).toEqual(domains);
  });

  it("later names are queried in advance, each after its share of the timeout, and only once", async () => {
    const world = new World(({ name }) => ({ rcode: NXDOMAIN, afterMs: name === "orders.a.test" ? 2500 : 1 }));
    await world.lookup({ ...options, name: "orders", searchDomains: ["a.test", "b.test"], retransmitMs: 3000 });
    expect(world.servers.log.map(({ at, name }) => `${at} ${name}`)).toEqual([
      "0 orders.a.test",
      "1000 orders.b.test",
      "2000 orders",
    ]);
  });
});

describe("several servers", () => {
  const missing = { rcode: NXDOMAIN };

  it.each<[string, Deed | undefined, Deed, number, number]>([
    ["is silent", undefined, missing, 1500, 0],
    ["fails later", { rcode: SERVFAIL, afterMs: 700 }, missing, 700, 0],
    ["has failed", { rcode: SERVFAIL }, missing, 2, 0],
    ["agrees later", { ...missing, afterMs: 700 }, missing, 700, 0],
    ["has the name later", { ...good, afterMs: 1499 }, missing, 1499, 1],
    ["is silent, and the second has records", undefined, good, 501, 1],
  ])(
    "the response of the second server waits only as needed if the first %s",
    async (_, first, second, atMs, count) => {
      const world = new World(() => first);
      world.servers.serve(OTHER, () => second);
      const { length } = await world.lookup({ ...options, url: [SERVER, OTHER] });
      expect([world.clock.now(), length]).toEqual([atMs, count]);
    },
  );

  it("an alias from the second server is followed at once, and on that server", async () => {
    const world = new World();
    world.servers.serve(OTHER, ({ name }) => ({
      answers: [name === NAME ? cname(NAME, "b.test") : a(name, "10.1.0.1")],
    }));
    await world.lookup({ ...options, url: [SERVER, OTHER] });
    expect([world.clock.now(), world.servers.asked(SERVER)]).toEqual([502, [`A ${NAME}`]]);
  });

  it("the interval doubles with each round, and only the first round has EDNS", async () => {
    const world = new World();
    await failureOf(world, { url: [SERVER, OTHER], retransmitMs: 100, timeoutMs: 1100 });
    expect(world.servers.log.map(({ at, udpBytes }) => [at, udpBytes])).toEqual([
      [0, 1232],
      [100, 1232],
      ...[200, 400, 600, 1000].map((at) => [at, undefined]),
    ]);
  });
});

describe("replies", () => {
  it("a query is repeated at once without EDNS after BADVERS, and later queries of a good server keep EDNS", async () => {
    const badVersion = { type: "OPT", name: ".", extendedRcode: 1, udpPayloadSize: 512 } as Answer;
    const old = new World(({ udpBytes }) => (udpBytes ? { additionals: [badVersion] } : good));
    expect([await old.places(options), old.clock.now()]).toEqual([["10.1.0.1:7337"], 2]);
    const modern = new World(() => ({ rcode: NXDOMAIN }));
    await modern.lookup({ ...options, searchDomains: ["a.test"] });
    expect(modern.servers.log.map(({ udpBytes }) => udpBytes)).toEqual([1232, 1232]);
  });

  it.each<[string, Behaviour]>([
    ["has another opcode", flagged(UPDATE, { rcode: NXDOMAIN })],
    ["refuses another question", () => ({ rcode: REFUSED, questions: [{ name: "b.test", type: "A" }] })],
    ["says NXDOMAIN without a question", () => ({ rcode: NXDOMAIN, questions: [] })],
  ])("a reply that %s is ignored", async (_, stranger) => {
    const world = new World((query) => [stranger(query) as Deed, { ...good, afterMs: 2 }]);
    expect(await world.places(options)).toEqual(["10.1.0.1:7337"]);
  });
});

describe("problems that do not end a lookup", () => {
  const services = (...targets: string[]) => targets.map((target) => srv(SERVICE, target, 7000));
  const zone =
    (targets: string[], others: Deed): Behaviour =>
    ({ name, type }) => {
      if (type === "SRV") return { answers: services("good.example", ...targets) };
      return name === "good.example" ? { answers: [a(name, "10.1.0.1")] } : others;
    };

  it.each([
    [["a", "b", "c", "c"], { rcode: NXDOMAIN }, /target a, b, c has no A record\./],
    [["a", "b", "c", "d", "e"], { rcode: NXDOMAIN }, /target a, b, c and 2 more has no A record\./],
    [["a", "10.11.12.13.example"], { rcode: NXDOMAIN }, /no A record; .*must be a host name/],
    [["n10.1.0.7.example"], { rcode: NXDOMAIN }, /no A record\./],
    [["a", "b"], { rcode: SERVFAIL }, /^dns\(.*\): the addresses of a, b are the last known ones.*SERVFAIL/],
  ])("the targets %j with the reply %j are named in one report", async (targets, reply, message) => {
    const world = new World(zone(targets, reply));
    expect(await world.places({ type: "A" })).toEqual(["10.1.0.1:7000"]);
    expect(world.problems).toMatchObject([{ adapter: `dns(${SERVICE})`, message: expect.stringMatching(message) }]);
  });

  it("an unreadable SRV record is reported, and the others are listed", async () => {
    const world = new World((query) => withShortRecord(query, ...services("10.1.0.1")));
    expect(await world.places()).toEqual(["10.1.0.1:7000"]);
    expect(world.problems).toMatchObject([{ code: "MALFORMED_RECORD" }]);
  });

  it("a search for SRV records reports the first domain that it has skipped, with advice", async () => {
    const world = new World(({ name }) =>
      name === "orders" ? { answers: [srv(name, "10.1.0.1", 1)] } : { rcode: SERVFAIL },
    );
    await world.lookup({ name: "orders", searchDomains: ["a.test", "b.test"] });
    const message = expect.stringMatching(/another domain: .*orders\.a\.test\. .*dot at its end/);
    expect(world.problems).toMatchObject([{ code: "UNAVAILABLE", message }]);
  });
});
