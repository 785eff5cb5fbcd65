import { randomBytes } from "node:crypto";
import { VirtualClock } from "@rollcall/testkit";
import { beforeEach, describe, expect, it } from "vitest";
import { keptMegabytes } from "../../core/test/support/collect-garbage.js";
import { EventPacket, type Parser } from "../src/event-packet.js";
import { Recovery } from "../src/recovery.js";

const MAX_MS = 1_000;
const session = { sid: "socket", pid: "secret", rooms: ["socket", "red"], data: {} };

let clock: VirtualClock;
let [first, second]: Recovery[] = [];

beforeEach(() => {
  clock = new VirtualClock();
  first = new Recovery(clock, MAX_MS);
  second = new Recovery(clock, MAX_MS);
});

const packet = (name: string) => new EventPacket("/", [], {} as Parser, [name]);
const keep = (at: Recovery | undefined, offset: string, rooms: string[] = [], except: string[] = []) =>
  at?.keep(offset, { rooms, except }, packet(offset));

describe("the server that a client was connected to", () => {
  it("knows which events the client has missed", () => {
    for (const offset of ["a.1", "b.1"]) keep(first, offset);
    first?.persist(session);
    keep(first, "a.2", ["red", "blue"]);
    keep(first, "b.2", ["blue"]);
    keep(first, "b.3", [], ["red"]);
    keep(first, "b.4");
    expect(first?.exportSession("secret", "a.1")?.missed).toEqual([["b.1"], ["a.2"], ["b.4"]]);
    expect(first?.exportSession("secret", "a.1")).toBeUndefined();
  });

  it("recovers a client whose last event is too old to be kept, unless it may have missed such an event", async () => {
    keep(first, "a.1");
    keep(first, "a.2", ["red"]);
    keep(first, "a.3", ["blue"]);
    await clock.advance(5 * MAX_MS);
    keep(first, "a.4", ["red"]);
    const missedAfter = (offset: string) => {
      first?.persist(session);
      return first?.exportSession("secret", offset)?.missed;
    };
    expect(["a.1", "a.2"].map(missedAfter)).toEqual([undefined, [["a.4"]]]);
  });

  it("gives up a session whose missed events are too large for another server", () => {
    keep(first, "a.1");
    first?.keep("a.2", { rooms: [], except: [] }, new EventPacket("/", ["x".repeat(100)], {} as Parser, ["x"]));
    const missedWithin = (maxBytes: number) => {
      first?.persist(session);
      return first?.exportSession("secret", "a.1", maxBytes)?.missed;
    };
    expect([99, 100].map(missedWithin)).toEqual([undefined, [["x"]]]);
  });

  it("gives up a session after the longest absence, and one whose last event it does not know", async () => {
    keep(first, "a.1");
    first?.persist(session);
    expect(first?.exportSession("secret", "a.7")).toBeUndefined();
    first?.persist(session);
    await clock.advance(MAX_MS + 1);
    expect(first?.exportSession("secret", "a.1")).toBeUndefined();
  });
});

it("the next server adds the events that it got before the other one", () => {
  for (const recovery of [first, second]) keep(recovery, "a.1");
  first?.persist(session);
  for (const recovery of [first, second]) keep(recovery, "a.2");
  for (const offset of ["a.3", "c.1"]) keep(second, offset);
  const transfer = first?.exportSession("secret", "a.1");
  if (transfer === undefined) throw new Error("The session is missing.");
  expect(second?.complete(transfer)).toEqual({ ...session, missedPackets: [["a.2"], ["a.3"], ["c.1"]] });
});

describe("the memory of recovery", () => {
  const megabyte = randomBytes(500_000).toString("hex");

  it.each([
    ["long names of rooms", (text: string) => text],
    ["the long strings from which names of rooms were cut", (text: string) => text.slice(0, 20)],
  ])("does not keep %s after their events", async (_, roomOf) => {
    const kept = await keptMegabytes(async () => {
      for (let at = 1; at <= 50; at++) keep(first, `a.${at}`, [roomOf(randomBytes(500_000).toString("hex"))]);
      await clock.advance(5 * MAX_MS);
      keep(first, "a.51");
    });
    expect(kept).toBeLessThan(10);
  });

  it("tells rooms with long names apart after their events", async () => {
    for (const at of [1, 2, 3]) keep(first, `a.${at}`, [megabyte + at]);
    await clock.advance(5 * MAX_MS);
    keep(first, "a.4");
    const missedAfter = (offset: string) => {
      first?.persist({ ...session, rooms: [`${megabyte}1`, `${megabyte}2`] });
      return first?.exportSession("secret", offset)?.missed;
    };
    expect(["a.1", "a.2"].map(missedAfter)).toEqual([undefined, [["a.4"]]]);
  });

  it.each([
    ["contents", [], [], [megabyte]],
    ["rooms", ["red", megabyte], [], []],
    ["excepted rooms", [], [megabyte], []],
  ])("forgets the oldest events if their %s are too large together", (_, rooms, except, encoded) => {
    for (let at = 1; at <= 200; at++)
      first?.keep(`a.${at}`, { rooms, except }, new EventPacket("/", encoded, {} as Parser, [at]));
    const missedAfter = (offset: string) => {
      first?.persist(session);
      return first?.exportSession("secret", offset)?.missed.length;
    };
    expect(["a.1", "a.150"].map(missedAfter)).toEqual([undefined, 50]);
  });

  it("forgets the oldest sessions if the names of their rooms are too large together", () => {
    keep(first, "a.1");
    for (let at = 1; at <= 200; at++) first?.persist({ ...session, pid: `${at}`, rooms: [megabyte] });
    expect(["1", "150"].map((pid) => first?.exportSession(pid, "a.1")?.missed)).toEqual([undefined, []]);
  });
});

describe("a revocation", () => {
  const user = { rooms: ["socket"], except: [] };

  it.each([
    ["disconnects the client", user, false],
    ["takes it out of one of its rooms", { ...user, left: ["red"] }, false],
    ["takes all clients out of one of its rooms", { rooms: [], except: [], left: ["red"] }, false],
    ["takes it out of another room", { ...user, left: ["blue"] }, true],
    ["disconnects other clients", { rooms: ["blue"], except: [] }, true],
    ["excepts the client", { rooms: [], except: ["red"] }, true],
  ])("that %s decides whether the session lasts, wherever it is", async (_, revocation, lasts) => {
    const exported = () => {
      first?.persist(session);
      return first?.exportSession("secret", "a.1") ?? expect.unreachable();
    };
    keep(first, "a.1");
    first?.persist(session);
    first?.revoke(revocation);
    const isKept = first?.exportSession("secret", "a.1") !== undefined;

    const fetched = await second?.fetch(async () => {
      second?.revoke(revocation);
      return exported();
    });

    second?.complete(exported());
    second?.revoke(revocation);
    expect([isKept, fetched !== undefined, second?.resumed("socket")?.left.length === 0]).toEqual([
      lasts,
      lasts,
      lasts,
    ]);
  });

  it.each([
    ["leaves a room", { ...user, left: ["red"] }, { left: ["red"], isDisconnected: false }],
    ["is disconnected", user, { left: session.rooms, isDisconnected: true }],
  ])("treats a restored client that %s like a connected one", (_, revocation, outcome) => {
    keep(first, "a.1");
    first?.persist(session);
    second?.complete(first?.exportSession("secret", "a.1") ?? expect.unreachable());
    keep(second, "a.2", ["red"]);
    second?.revoke(revocation);
    keep(second, "a.3", ["red"]);
    expect(second?.resumed("socket")).toMatchObject({ ...outcome, missed: [expect.anything()] });
  });
});

it("a kept event needs no decoding by a parser of the program", () => {
  const kept = new EventPacket("/", [Buffer.from("compressed")], {} as Parser, ["chat", "hello"]).toKeep();
  expect(kept.data).toEqual(["chat", "hello"]);
});
