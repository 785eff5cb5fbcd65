import { type Ack, type Ping, readSwimMessage, SWIM_LIMITS, type SwimMessage } from "@rollcall/swim";
import { describe, expect, it } from "vitest";
import {
  decodeProbe,
  encodeDetectorMessage,
  encodeProbe,
  isProbe,
  isProbeFrame,
} from "../../src/failure/detector-codec.js";
import { encodeGossip } from "../../src/gossip/gossip-codec.js";
import { type Digest, EMPTY_DIGEST, hashText } from "../../src/members/digest.js";
import { node } from "../support/nodes.js";

/** Digests as the membership table computes them, with positive and negative halves. */
const DIGESTS = ["a", "b", "c", "d", "e", "f", "g"].map(hashText);
const DIGEST = DIGESTS[0] as Digest;
const MOST = SWIM_LIMITS.number;
const PROBES: Readonly<Record<string, Ping | Ack>> = {
  ping: [0, 17, 3, 2, 1, []],
  "ping with the largest numbers": [0, MOST, MOST, MOST, 2, [], MOST],
  "ping with a round": [0, 17, 3, 2, 1, [], 4],
  ack: [1, 17, 3, []],
  "ack with the largest numbers": [1, MOST, MOST, []],
};

describe("the encoding of pings and acks without piggybacked states", () => {
  it.each(Object.entries(PROBES))("a probe is decoded as it was encoded: %s", (_, message) => {
    const frame = encodeProbe(message, DIGEST);
    expect([isProbe(message), isProbeFrame(frame)]).toEqual([true, true]);
    const probe = decodeProbe(frame);
    expect(readSwimMessage(probe.message)).toEqual(message);
    expect(probe.digest).toEqual(message[0] === 0 ? DIGEST : undefined);
  });

  it.each(DIGESTS)("a ping carries the sender's digest unchanged: %j", (digest) => {
    expect(decodeProbe(encodeProbe(PROBES.ping as Ping, digest)).digest).toEqual(digest);
  });

  it("probes of one kind always have the same size", () => {
    const size = (message: Ping | Ack) => encodeProbe(message, DIGEST).length;
    expect(Object.values(PROBES).map(size)).toEqual([22, 26, 26, 9, 9]);
  });

  it("a probe is decoded from the middle of a larger buffer and may have extra bytes", () => {
    const message = PROBES["ping with a round"] as Ping;
    const frame = encodeProbe(message, DIGEST);
    const buffer = new Uint8Array(frame.length + 20).fill(0xff);
    buffer.set(frame, 7);
    expect(decodeProbe(buffer.subarray(7, 7 + frame.length + 5))).toEqual({ message, digest: DIGEST });
  });

  it("probes are distinguished from all other frames", () => {
    const others = [
      encodeDetectorMessage([1, 17, 3, [[node(1).id, 4, 0]]]),
      encodeGossip({ kind: "digest", digest: EMPTY_DIGEST, answer: "always" }),
      new Uint8Array(),
    ];
    expect(others.map(isProbeFrame)).toEqual([false, false, false]);
    const news: SwimMessage[] = [
      [0, 17, 3, 2, 1, [[node(1).id, 4, 0]]],
      [1, 17, 3, [[node(1).id, 4, 0]]],
      [4, 17, 0, []],
      [5, []],
    ];
    expect(news.map(isProbe)).toEqual([false, false, false, false]);
  });

  it.each(Object.entries(PROBES))("a truncated probe is refused: %s", (_, message) => {
    const frame = encodeProbe(message, DIGEST);
    // A ping out of turn has no round.
    const shortest = message[0] === 0 ? 22 : 9;
    for (let length = 1; length < shortest; length++) {
      expect(() => decodeProbe(frame.subarray(0, length))).toThrow("cut off");
    }
  });

  it("the failure detector refuses a probe with an unknown status", () => {
    const frame = encodeProbe(PROBES.ping as Ping, DIGEST);
    frame[13] = 9;
    expect(readSwimMessage(decodeProbe(frame).message)).toBeUndefined();
  });
});
