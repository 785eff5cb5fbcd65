import { describe, expect, it } from "vitest";
import { type DnsRecord, query, response, type SrvData } from "../src/dns/message.js";
import { MAX_PACKET_BYTES, packQuery } from "../src/dns/pack.js";
import { compareSets, dataKey, questionSize, recordKey, recordSize } from "../src/dns/rdata.js";
import { fromPacket } from "../src/dns/wire.js";
import { Codec } from "./support/codec.js";
import { answersOf, recordsOf, TYPE } from "./support/records.js";

const codec = new Codec();
const aaaa = recordsOf("six", { address: "fd00::7" }).address as DnsRecord;
const nsec: DnsRecord = {
  type: "NSEC",
  name: "a.local",
  ttl: 120,
  flush: true,
  data: { nextDomain: "a.local", rrtypes: ["A", "SRV"] },
};

describe("messages", () => {
  it("a message is decoded as it was encoded", async () => {
    const said = response({ answers: [...answersOf("node-1"), aaaa, nsec], id: 7, truncated: true });
    expect(codec.decode(await codec.encode(said))).toEqual(said);
    const asked = query({
      questions: [{ name: TYPE, type: "PTR", unicast: false }],
      answers: [recordsOf("node-1").ptr],
      authorities: [recordsOf("node-2").srv],
    });
    expect(codec.decode(await codec.encode(asked))).toEqual(asked);
  });

  it("labels may contain blanks, umlauts and emoji", async () => {
    const said = response({ answers: answersOf("Büro 3 – Drucker 🖨 (2)") });
    expect(codec.decode(await codec.encode(said))).toEqual(said);
  });

  it("the QU bit of a question is decoded", async () => {
    const bytes = await codec.encode(query({ questions: [{ name: TYPE, type: "PTR" }] }));
    bytes.writeUInt16BE(0x8001, bytes.length - 2);
    expect(codec.decode(bytes)?.questions).toEqual([{ name: TYPE, type: "PTR", unicast: true }]);
  });

  it("a message can be sent twice, because encoding does not change it", async () => {
    const said = response({ answers: answersOf("node-1") });
    expect(await codec.encode(said)).toEqual(await codec.encode(said));
  });

  it.each([
    ["an opcode other than QUERY", { opcode: "UPDATE" }],
    ["a response code", { rcode: "NXDOMAIN" }],
    ["no type", { type: "other" }],
  ])("a message with %s is ignored", (_, part) => {
    expect(fromPacket({ type: "response", opcode: "QUERY", rcode: "NOERROR", ...part })).toBeUndefined();
  });

  it.each([
    ["another class", { type: "A", class: "CH", data: "10.0.0.1" }],
    ["an SRV without a target", { type: "SRV", class: "IN", data: { port: 1, priority: 0, weight: 0 } }],
    ["a TXT that is not a list", { type: "TXT", class: "IN", data: "text" }],
    ["an address that is not a string", { type: "A", class: "IN", data: 1 }],
    ["an NSEC without types", { type: "NSEC", class: "IN", data: { nextDomain: "a" } }],
    ["an SRV without a port", { type: "SRV", class: "IN", data: { target: "a", priority: 0, weight: 0 } }],
    ["an SRV without data", { type: "SRV", class: "IN" }],
    ["a TXT with a string among its bytes", { type: "TXT", class: "IN", data: [Buffer.of(1), "text"] }],
    ["an NSEC without a next name", { type: "NSEC", class: "IN", data: { rrtypes: [] } }],
    ["an NSEC without data", { type: "NSEC", class: "IN" }],
    ["no name", { type: "A", class: "IN", data: "10.0.0.1", name: undefined }],
    ["no type", { class: "IN", data: "10.0.0.1" }],
    ["no TTL", { type: "A", class: "IN", data: "10.0.0.1", ttl: undefined }],
    ["no data", { type: "PTR", class: "IN" }],
  ])("a record with %s is left out", (_, record) => {
    const raw = { name: "a.local", ttl: 1, flush: false, ...record };
    const packet = { type: "response", opcode: "QUERY", rcode: "NOERROR", answers: [raw] };
    expect(fromPacket(packet)?.answers).toEqual([]);
  });

  it("a question counts only with a name, a type, and the class IN or ANY", () => {
    const [name, type] = ["a.local", "A"];
    const invalid = [
      { name, type, class: "CH" },
      { name, class: "IN" },
      { type, class: "IN" },
    ];
    const questions = [...invalid, { name, type, class: "ANY" }];
    expect(fromPacket({ type: "query", opcode: "QUERY", rcode: "NOERROR", questions })).toEqual(
      query({ questions: [{ name, type, unicast: false }] }),
    );
  });

  it("a record of an unknown type is kept as such", async () => {
    const raw = { name: "a.local", type: "HINFO", class: "IN", ttl: 1, flush: true, data: {} };
    const packet = { type: "response", opcode: "QUERY", rcode: "NOERROR", answers: [raw] };
    expect(fromPacket(packet)?.answers).toMatchObject([{ type: "OTHER", data: "HINFO" }]);
  });

  it("the largest valid TTL stays as it is", () => {
    const raw = { name: "a.local", type: "A", class: "IN", ttl: 2 ** 31 - 1, data: "10.0.0.1" };
    const packet = { type: "response", opcode: "QUERY", rcode: "NOERROR", answers: [raw] };
    expect(fromPacket(packet)?.answers).toMatchObject([{ ttl: raw.ttl }]);
  });

  it("a TTL with its top bit set is 0", async () => {
    const raw = { name: "a.local", type: "A", class: "IN", ttl: 2 ** 31, data: "10.0.0.1" };
    const packet = { type: "response", opcode: "QUERY", rcode: "NOERROR", answers: [raw] };
    expect(fromPacket(packet)?.answers).toMatchObject([{ ttl: 0 }]);
  });
});

describe("packets", () => {
  it("a packet is not larger than calculated", async () => {
    for (const record of [...answersOf("node-1"), aaaa]) {
      expect((await codec.encode(response({ answers: [record] }))).length).toBe(12 + recordSize(record));
    }
    const question = { name: TYPE, type: "PTR" };
    expect((await codec.encode(query({ questions: [question] }))).length).toBe(12 + questionSize(question));
  });

  it.each([0, 1, 10, 100, 1000])("%i questions are split into packets within the limit", async (count) => {
    const questions = Array.from({ length: count }, (_, n) => ({ name: `node-${n}.${TYPE}`, type: "SRV" }));
    const packets = packQuery(questions);
    expect(packets.flatMap((packet) => packet.questions)).toEqual(questions);
    for (const packet of packets) expect((await codec.encode(packet)).length).toBeLessThanOrEqual(MAX_PACKET_BYTES);
  });

  it("a packet is filled to the last byte, and only the first one leaves room for the question", () => {
    // Each question and each known answer has 99 bytes, so twelve fill the 1188 bytes after the header.
    const question = { name: "x".repeat(93), type: "PTR" };
    const known = Array<DnsRecord>(24).fill({ ...recordsOf("a").ptr, name: "x".repeat(84), data: "a" });
    const packets = packQuery(Array(13).fill(question), question, known);
    const counts = packets.map(({ questions, answers }) => `${questions.length} and ${answers.length}`);
    expect(counts).toEqual(["12 and 0", "1 and 0", "1 and 11", "0 and 12", "0 and 1"]);
  });

  it.each([0, 1, 20, 500])("%i known answers follow their question", async (count) => {
    const known = Array.from({ length: count }, (_, n) => recordsOf(`node-${n}`).ptr);
    const open = { name: TYPE, type: "PTR" };
    const packets = packQuery([{ name: "other", type: "A" }], open, known);
    expect(packets[0]?.questions).toEqual([{ name: "other", type: "A" }]);
    expect(packets.flatMap((packet) => packet.answers)).toEqual(known);
    expect(packets[1]?.questions).toEqual([open]);
    for (const packet of packets) expect((await codec.encode(packet)).length).toBeLessThanOrEqual(MAX_PACKET_BYTES);
  });
});

describe("order of record sets", () => {
  const a = (data: string): DnsRecord => ({ type: "A", name: "h.local", ttl: 120, flush: true, data });
  const six = (data: string): DnsRecord => ({ type: "AAAA", name: "h.local", ttl: 120, flush: true, data });

  // The first row is the example of RFC 6762 section 8.2: 169.254.200.50 is later than 169.254.99.200.
  it.each([
    { ours: [a("169.254.99.200")], theirs: [a("169.254.200.50")], order: -1 },
    { ours: [a("169.254.200.50")], theirs: [a("169.254.99.200")], order: 1 },
    { ours: [a("10.0.0.1")], theirs: [a("10.0.0.1")], order: 0 },
    { ours: [a("10.0.0.1"), a("10.0.0.2")], theirs: [a("10.0.0.2"), a("10.0.0.1")], order: 0 },
    { ours: [a("10.0.0.1"), a("10.0.0.2")], theirs: [a("10.0.0.1")], order: 1 },
    { ours: [a("10.0.0.1")], theirs: [a("10.0.0.1"), a("10.0.0.2")], order: -1 },
    { ours: [a("10.0.0.9")], theirs: [six("::1")], order: -1 },
    { ours: [six("fd00::1")], theirs: [six("FD00:0::0001")], order: 0 },
  ])("the order of $ours.0.data and $theirs.0.data is $order", ({ ours, theirs, order }) => {
    expect(Math.sign(compareSets(ours, theirs))).toBe(order);
  });

  const { srv, txt } = recordsOf("node-1");
  const service = (data: Partial<SrvData>): DnsRecord => ({ ...srv, data: { ...srv.data, ...data } });
  const texts = (...all: string[]): DnsRecord => ({ ...txt, data: all.map((text) => Buffer.from(text)) });

  it.each([
    ["the high byte of a port counts first", service({ port: 255 }), service({ port: 256 })],
    ["the priority counts before the port", service({ port: 9 }), service({ priority: 1, port: 1 })],
    [
      "the length of a label counts before its letters",
      service({ target: "z.local" }),
      service({ target: "aa.local" }),
    ],
    ["the length of a string counts before its letters", texts("z"), texts("aa")],
    ["the type counts before the data", texts("z"), service({})],
    ["IPv4 comes before IPv6", a("255.0.0.1"), six("::1")],
  ])("records are compared as they are on the wire: %s", (_, earlier, later) => {
    expect([compareSets([earlier], [later]), compareSets([later], [earlier])].map(Math.sign)).toEqual([-1, 1]);
  });

  it("a dot at the end of a target does not change the order", () => {
    expect(compareSets([service({ target: "a.local." })], [service({ target: "a.local" })])).toBe(0);
  });

  it("records with different data have different keys", () => {
    const denying = (...rrtypes: string[]) => ({ ...nsec, data: { nextDomain: "a.local", rrtypes } }) as DnsRecord;
    const other = (data: string): DnsRecord => ({ ...txt, type: "OTHER", data });
    const records = [denying("A"), denying("AAAA"), other("HINFO"), other("MX"), texts("a", "b"), texts("ab")];
    expect(new Set(records.map(recordKey)).size).toBe(records.length);
  });

  it("the order does not depend on TTLs or flags", async () => {
    expect(compareSets([a("10.0.0.1")], [{ ...a("10.0.0.1"), ttl: 1, flush: false } as DnsRecord])).toBe(0);
  });

  it("equal records have the same key, whatever the case of their names", async () => {
    const { ptr, srv } = recordsOf("node-1");
    expect(recordKey({ ...ptr, name: TYPE.toUpperCase(), data: ptr.data.toUpperCase() })).toBe(recordKey(ptr));
    expect(dataKey({ ...srv, data: { ...srv.data, target: srv.data.target.toUpperCase() } })).toBe(dataKey(srv));
    expect(dataKey({ ...srv, data: { ...srv.data, port: 1 } })).not.toBe(dataKey(srv));
  });
});
