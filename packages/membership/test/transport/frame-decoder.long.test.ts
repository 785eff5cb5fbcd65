import * as fc from "fast-check";
import { describe, expect, it } from "vitest";
import { FrameDecoder, frameHeader } from "../../src/transport/frame-decoder.js";
import { receivedFrames } from "../../src/transport/frame-pool.js";
import { RUNS } from "../support/arbitraries.js";

const framed = (frame: Uint8Array) => Buffer.concat([frameHeader(frame.length), frame]);

/** The decoded frames as copies, because a frame may share its memory with the input. */
function decode(decoder: FrameDecoder, ...chunks: Buffer[]) {
  const frames: Buffer[] = [];
  let oversized: number | undefined;
  for (const chunk of chunks) {
    oversized ??= decoder.push(chunk, (frame) => {
      frames.push(Buffer.from(frame));
      return true;
    });
  }
  return { frames, oversized };
}

describe("a frame decoder", () => {
  it("a frame decoder returns the frames in order for any division of the stream", async () => {
    const frames = fc.array(fc.uint8Array({ maxLength: 40 }), { maxLength: 10 });
    const property = fc.property(frames, fc.array(fc.nat(300), { maxLength: 30 }), (sent, cuts) => {
      const stream = Buffer.concat(sent.map(framed));
      const at = [0, ...cuts.map((cut) => Math.min(cut, stream.length)).sort((a, b) => a - b), stream.length];
      const chunks = at.slice(1).map((end, index) => stream.subarray(at[index], end));
      const { frames: received, oversized } = decode(new FrameDecoder(40), ...chunks);
      expect(oversized).toBeUndefined();
      expect(received.map((frame) => [...frame])).toEqual(sent.map((frame) => [...frame]));
    });
    await fc.assert(property, RUNS);
  });

  it("a frame decoder returns the frames of a stream that arrives byte by byte", () => {
    const stream = Buffer.concat([framed(Buffer.from("one")), framed(Buffer.from("")), framed(Buffer.from("three"))]);
    const { frames } = decode(new FrameDecoder(100), ...[...stream].map((byte) => Buffer.from([byte])));
    expect(frames.map(String)).toEqual(["one", "", "three"]);
  });

  it("a frame decoder accepts a frame of exactly the limit and refuses one that is one byte larger", () => {
    expect(decode(new FrameDecoder(5), framed(Buffer.from("12345")))).toEqual({
      frames: [Buffer.from("12345")],
      oversized: undefined,
    });
    expect(decode(new FrameDecoder(5), framed(Buffer.from("123456")))).toEqual({ frames: [], oversized: 6 });
  });

  it("a frame decoder keeps the input after the frame at which it was stopped, and continues with it", () => {
    const decoder = new FrameDecoder(100);
    const frames: string[] = [];
    const take = (frame: Uint8Array) => frames.push(Buffer.from(frame).toString()) !== 1;
    decoder.push(Buffer.concat(["one", "two", "three"].map((text) => framed(Buffer.from(text)))), take);
    expect(frames).toEqual(["one"]);
    decoder.push(Buffer.alloc(0), take);
    expect(frames).toEqual(["one", "two", "three"]);
  });

  it("a frame decoder refuses a length above the limit before the frame arrives", () => {
    expect(decode(new FrameDecoder(1_000), Buffer.from([0xff, 0xff, 0xff, 0xff])).oversized).toBe(0xffffffff);
  });

  it("a frame decoder returns the frames before one that is too large", () => {
    const { frames, oversized } = decode(
      new FrameDecoder(5),
      Buffer.concat([framed(Buffer.from("ok")), frameHeader(6)]),
    );
    expect([frames.map(String), oversized]).toEqual([["ok"], 6]);
  });

  it("a frame decoder applies a limit that is set while a frame is handled", () => {
    const decoder = new FrameDecoder(5);
    const seen: string[] = [];
    const oversized = decoder.push(
      Buffer.concat(["12345", "1234567890"].map((text) => framed(Buffer.from(text)))),
      (frame) => {
        seen.push(String(Buffer.from(frame)));
        decoder.limit = 10;
        return true;
      },
    );
    expect([seen, oversized]).toEqual([["12345", "1234567890"], undefined]);
  });

  it("a frame decoder stops when onFrame returns false", () => {
    const seen: string[] = [];
    const decoder = new FrameDecoder(100);
    decoder.push(Buffer.concat(["one", "two"].map((text) => framed(Buffer.from(text)))), (frame) => {
      seen.push(String(Buffer.from(frame)));
      return false;
    });
    expect(seen).toEqual(["one"]);
  });

  it("a frame decoder returns large and small frames in order, if it is stopped and their memory is recycled", async () => {
    const sizes = fc.array(fc.constantFrom(0, 9, 65_536, 65_537, 70_000, 200_000), { maxLength: 6 });
    const property = fc.property(sizes, fc.integer({ min: 999, max: 150_000 }), fc.boolean(), (sizes, step, goesOn) => {
      const sent = sizes.map((size, index) => Buffer.alloc(size, `frame ${index}`));
      const stream = Buffer.concat(sent.map(framed));
      const decoder = new FrameDecoder(200_000);
      const equal: boolean[] = [];
      const take = (frame: Uint8Array) => {
        equal.push(sent[equal.length]?.equals(frame) === true);
        receivedFrames.recycle(frame);
        return goesOn;
      };
      for (let at = 0; at < stream.length; at += step) decoder.push(stream.subarray(at, at + step), take);
      for (const _ of sent) decoder.push(Buffer.alloc(0), take);
      expect(equal).toEqual(sent.map(() => true));
    });
    await fc.assert(property, { ...RUNS, numRuns: 200 });
  });

  it("a frame decoder uses the memory of a large frame again only after that was recycled", () => {
    const decoder = new FrameDecoder(500_000);
    const stream = framed(Buffer.alloc(500_000));
    const receive = () => {
      const frames: Uint8Array[] = [];
      for (const chunk of [stream.subarray(0, 9), stream.subarray(9)])
        decoder.push(chunk, (frame) => frames.push(frame) > 0);
      return frames[0] as Uint8Array;
    };
    const [first, second] = [receive(), receive()];
    receivedFrames.recycle(first);
    receivedFrames.recycle(first);
    expect([second, receive(), receive()].map(({ buffer }) => buffer === first.buffer)).toEqual([false, true, false]);
  });

  it("a frame decoder reads a large frame of many pieces in linear time", () => {
    const frame = Buffer.alloc(8 * 1_024 * 1_024, 7);
    const stream = framed(frame);
    const chunks = Array.from({ length: stream.length / 1_024 }, (_, at) =>
      stream.subarray(at * 1_024, (at + 1) * 1_024),
    );
    chunks.push(stream.subarray(chunks.length * 1_024));
    const begun = process.cpuUsage();
    expect(decode(new FrameDecoder(frame.length), ...chunks).frames[0]?.equals(frame)).toBe(true);
    const { system, user } = process.cpuUsage(begun);
    // In microseconds. Joining the pieces at each step would copy 32 GiB.
    expect(user + system).toBeLessThan(2_000_000);
  });
});
