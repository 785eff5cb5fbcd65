import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { type WireContext, WireTypes } from "../../../src/kernel/definition/wire-types.js";
import { ByteReader, ByteWriter } from "../../../src/kernel/values/bytes.js";
import { Unreadable } from "../../../src/kernel/values/value-codec.js";
import { Incoming, type RecordHandler } from "../../../src/kernel/wire/incoming.js";
import { positionOf } from "../../../src/kernel/wire/records.js";
import { outgoingOf } from "../../support/frames.js";

const WIRE: WireContext = {
  types: new WireTypes([]),
  toRef: () => {
    throw new Error("there are no references here");
  },
};

function read(incoming: Incoming, frame: Uint8Array): void {
  incoming.begin(frame);
  while (incoming.next());
}

/** What one node writes, and what the other one reads. */
function line(options: { maxMessageBytes?: number } = {}) {
  const { maxMessageBytes = 100_000 } = options;
  const frames: Buffer[] = [];
  const heard: unknown[] = [];
  const state = { ready: true, dropped: 0, turns: 0 };
  const note =
    (what: string) =>
    (...args: unknown[]) => {
      heard.push([what, ...args]);
    };
  const handler: RecordHandler = {
    onCall: (number, actor, method, args, _bytes, context) =>
      heard.push(["call", number, actor, method, args, ...(context === undefined ? [] : [context])]),
    onAnswer: (number, value, isFailure) => heard.push([isFailure ? "failure" : "result", number, value]),
    onWatch: note("watch"),
    onTerminated: note("terminated"),
    onMessage: note("message"),
    onRead: note("read"),
    onGivenUp: note("given up"),
    onLost: note("lost"),
  };
  const settings = { maxMessageBytes, maxDepth: 256 };
  const outgoing = outgoingOf(
    { wire: WIRE, settings, frameKind: 3, maxFrameBytes: 1_000_000, maxWaitingBytes: 10_000 },
    { isReady: () => state.ready, push: (frame) => void frames.push(frame) },
    { onDropped: () => state.dropped++, onFlushed: () => state.turns++ },
  );
  const incoming = new Incoming({ wire: WIRE, settings }, handler);
  const deliver = () => {
    for (const frame of frames.splice(0)) read(incoming, frame);
  };
  return { outgoing, incoming, frames, heard, state, deliver };
}

describe("outgoing records", () => {
  it.each([2 ** 32 - 1, 2 ** 32, 2 ** 45 + 1])("the call with the number %d can be given up", (number) => {
    const { deliver, heard, outgoing } = line();
    outgoing.giveUp(number, false);
    outgoing.call(number + 1, "greeter", "greet", []);
    outgoing.flush();
    deliver();
    expect(heard).toEqual([
      ["given up", number, false],
      ["call", number + 1, "greeter", "greet", []],
    ]);
  });

  it("the numbers of frames wrap around, and a lost connection still begins a new epoch then", () => {
    const { frames, outgoing } = line();
    Object.assign(outgoing, { sequence: 2 ** 32 - 1 });
    const send = () => {
      outgoing.lost(1);
      outgoing.flush();
    };
    send();
    expect(outgoing.position).toEqual({ epoch: 0, sequence: 0 });
    outgoing.renew();
    send();
    expect(frames.map(positionOf)).toEqual([
      { epoch: 0, sequence: 2 ** 32 - 1 },
      { epoch: 1, sequence: 0 },
    ]);
  });

  it("frames are read across the last number of their epoch", () => {
    const { deliver, heard, incoming, outgoing } = line();
    incoming.epoch = 0;
    incoming.expected = 2 ** 32 - 2;
    Object.assign(outgoing, { sequence: incoming.expected });
    for (const value of [1, 2, 3, 4]) {
      outgoing.message("topic", value);
      outgoing.flush();
    }
    deliver();
    expect(heard).toEqual([1, 2, 3, 4].map((value) => ["message", "topic", value]));
  });

  it("records of all kinds arrive in order", () => {
    const { deliver, heard, outgoing } = line();
    outgoing.call(1, "greeter", "greet", ["you"]);
    outgoing.call(2, "greeter", "greet", []);
    outgoing.result(2 ** 40, { a: 1 });
    outgoing.result(7, undefined);
    outgoing.failure(8, ["REMOTE_ERROR", "no"]);
    outgoing.watch("greeter", true);
    outgoing.watch("greeter", false);
    outgoing.terminated("greeter", 1);
    outgoing.message("topic", new Map([["a", 1]]));
    outgoing.lost(3);
    outgoing.flush();
    deliver();
    expect(heard).toEqual([
      ["call", 1, "greeter", "greet", ["you"]],
      ["call", 2, "greeter", "greet", []],
      ["result", 2 ** 40, { a: 1 }],
      ["result", 7, undefined],
      ["failure", 8, ["REMOTE_ERROR", "no"]],
      ["watch", "greeter", true],
      ["watch", "greeter", false],
      ["terminated", "greeter", 1],
      ["message", "topic", new Map([["a", 1]])],
      ["lost", 3],
    ]);
  });

  it("the context of a call arrives with it, and not with the next call", () => {
    const { deliver, heard, outgoing } = line();
    outgoing.call(1, "greeter", "greet", ["you"], { tenant: "ä\0", "": "x".repeat(9_000) });
    outgoing.call(2, "greeter", "greet", ["you"]);
    outgoing.flush();
    deliver();
    expect(heard).toEqual([
      ["call", 1, "greeter", "greet", ["you"], { tenant: "ä\0", "": "x".repeat(9_000) }],
      ["call", 2, "greeter", "greet", ["you"]],
    ]);
  });

  it("the records of one turn of the event loop are sent in one frame", async () => {
    const { frames, outgoing, state } = line();
    for (let call = 0; call < 100; call++) outgoing.call(call, "greeter", "greet", ["you"]);
    expect(frames).toHaveLength(0);
    await new Promise((resolve) => setImmediate(resolve));
    expect(frames).toHaveLength(1);
    expect(state.turns).toBe(1);
  });

  it("names and keys are sent once", () => {
    const { frames, outgoing } = line();
    const sizes = [0, 1].map((call) => {
      outgoing.call(call, "a-greeter-with-a-long-name", "aMethodWithALongName", [{ aLongKey: 1 }]);
      outgoing.flush();
      return frames.at(-1)?.length ?? 0;
    });
    expect(sizes[1]).toBeLessThan(25);
    expect(sizes[0]).toBeGreaterThan(70);
  });

  it("names and keys are sent again after a connection was lost, so that the next frames can be read", () => {
    const { deliver, frames, heard, outgoing } = line();
    outgoing.call(1, "greeter", "greet", [{ key: 1 }]);
    outgoing.flush();
    frames.length = 0;
    outgoing.renew();
    outgoing.call(2, "greeter", "greet", [{ key: 2 }]);
    outgoing.flush();
    deliver();
    expect(heard).toEqual([["call", 2, "greeter", "greet", [{ key: 2 }]]]);
  });

  it("a record is never misread after an unreported loss of a frame", () => {
    const { deliver, frames, heard, outgoing } = line();
    outgoing.call(1, "greeter", "greet", [{ key: 1 }]);
    outgoing.flush();
    frames.length = 0;
    outgoing.call(2, "greeter", "greet", [{ key: 2 }]);
    outgoing.flush();
    expect(deliver).toThrow(/arrived without the frames before it/);
    outgoing.call(3, "greeter", "greet", [{ key: 3 }]);
    outgoing.flush();
    expect(deliver).toThrow();
    expect(heard).toEqual([]);
  });

  it("records that wait when a new epoch begins are dropped and reported, and later ones arrive", () => {
    const { deliver, heard, outgoing, state } = line();
    outgoing.message("topic", "first");
    outgoing.flush();
    outgoing.message("topic", { lost: true });
    outgoing.renew();
    expect(state.dropped).toBe(1);
    outgoing.message("topic", { lost: false });
    outgoing.flush();
    deliver();
    expect(heard).toEqual([
      ["message", "topic", "first"],
      ["message", "topic", { lost: false }],
    ]);
  });

  it("records wait while the node is not ready, up to the limit", () => {
    const { deliver, heard, outgoing, state } = line();
    state.ready = false;
    outgoing.message("topic", "early");
    outgoing.flush();
    expect(() => {
      for (let more = 0; more < 10_000; more++) outgoing.call(more, "greeter", "greet", ["x".repeat(100)]);
    }).toThrow(expect.objectContaining({ code: "CONGESTED" }));
    state.ready = true;
    outgoing.flush();
    deliver();
    expect(heard[0]).toEqual(["message", "topic", "early"]);
  });

  it("more names can be used than are remembered", () => {
    const { deliver, heard, outgoing } = line();
    for (let call = 0; call < 120_000; call++) {
      outgoing.call(call, `actor-${call}`, "greet", []);
      deliver();
    }
    outgoing.flush();
    deliver();
    expect(heard).toHaveLength(120_000);
    expect(heard.every((call, number) => (call as unknown[])[2] === `actor-${number}`)).toBe(true);
  });

  it("a value that is too large is refused, and the other records arrive", () => {
    const { deliver, heard, outgoing } = line({ maxMessageBytes: 1_000 });
    outgoing.call(1, "greeter", "greet", ["before"]);
    const large = () => outgoing.call(2, "greeter", "greet", ["x".repeat(1_001)]);
    expect(large).toThrow(expect.objectContaining({ code: "TOO_LARGE" }));
    const manyKeys = Object.fromEntries(Array.from({ length: 200 }, (_, key) => [`key ${key}`, 1]));
    expect(() => outgoing.call(2, "greeter", "greet", [manyKeys])).toThrow(/maxMessageBytes/);
    expect(() => outgoing.call(2, "greeter", "greet", [() => {}])).toThrow(
      expect.objectContaining({ code: "NOT_SENDABLE" }),
    );
    outgoing.call(3, "greeter", "greet", ["after", { key: 1 }]);
    outgoing.flush();
    deliver();
    expect(heard).toEqual([
      ["call", 1, "greeter", "greet", ["before"]],
      ["call", 3, "greeter", "greet", ["after", { key: 1 }]],
    ]);
  });

  it("a call that is larger than the other node allows is refused, and the other calls arrive", () => {
    const sender = line();
    const { heard, incoming } = line({ maxMessageBytes: 1_000 });
    sender.outgoing.call(1, "greeter", "greet", ["x".repeat(2_000)]);
    sender.outgoing.call(2, "greeter", "greet", ["y"]);
    sender.outgoing.flush();
    for (const frame of sender.frames) read(incoming, frame);
    expect(heard).toEqual([
      ["call", 1, "greeter", "greet", new Unreadable("it has 2004 bytes")],
      ["call", 2, "greeter", "greet", ["y"]],
    ]);
  });
});

describe("frames", () => {
  it("records that only later versions know are skipped", () => {
    const { deliver, frames, heard, outgoing } = line();
    outgoing.message("topic", 1);
    outgoing.flush();
    const later = Buffer.from([200, 3, 1, 2, 3]);
    frames[0] = Buffer.concat([frames[0] as Buffer, later]);
    deliver();
    expect(heard).toEqual([["message", "topic", 1]]);
  });

  it("random frames are read or refused", async () => {
    const { heard, incoming } = line();
    await fc.assert(
      fc.property(fc.uint8Array({ maxLength: 300 }), fc.nat(5), (bytes, epoch) => {
        const frame = Buffer.concat([Buffer.from([3, 0, 0, 0, epoch, 0, 0, 0, 0]), bytes]);
        try {
          read(incoming, frame);
        } catch (error) {
          expect(error).toBeInstanceOf(Error);
        }
        heard.length = 0;
      }),
      { numRuns: 5_000 },
    );
  });

  it("frames with changed bytes are read or refused", async () => {
    const { frames, outgoing } = line();
    outgoing.call(1, "greeter", "greet", [{ key: [1, "two", { three: 3 }] }]);
    outgoing.result(2, new Map([["a", new Date(0)]]));
    outgoing.flush();
    const whole = frames[0] as Buffer;
    await fc.assert(
      fc.property(fc.nat(whole.length - 1), fc.nat(255), fc.nat(whole.length), (at, value, length) => {
        const changed = Buffer.from(whole.subarray(0, length));
        if (at < length) changed[at] = value;
        try {
          read(line().incoming, changed);
        } catch (error) {
          expect(error).toBeInstanceOf(Error);
        }
      }),
      { numRuns: 5_000 },
    );
  });

  it("records hold integers up to the largest safe one", async () => {
    await fc.assert(
      fc.property(fc.maxSafeNat(), (number) => {
        const writer = new ByteWriter();
        writer.reserve(8);
        writer.number(number);
        const reader = new ByteReader(writer.take(), 0);
        expect(reader.number()).toBe(number);
        expect(reader.isAtEnd).toBe(true);
      }),
      { examples: [[0], [127], [128], [0x0fffffff], [0x10000000], [Number.MAX_SAFE_INTEGER]] },
    );
    expect(() => new ByteReader(Buffer.alloc(20, 255), 0).number()).toThrow();
  });
});
