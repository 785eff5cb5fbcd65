import { afterEach, beforeEach, expect, it, vi } from "vitest";
import { wireType } from "../../../src/index.js";
import type { ActorRuntimeContext } from "../../../src/kernel/definition/actor-runtime-context.js";
import type { WireContext, WireType } from "../../../src/kernel/definition/wire-types.js";
import { NodeCodec } from "../../../src/kernel/values/node-codec.js";
import { fromStored, toStored } from "../../../src/kernel/values/stored-values.js";

/** Without its global name, the built-in `Temporal` looks like a polyfill that a program imports. */
const polyfill = Temporal;
const day = polyfill.PlainDate.from("2030-01-02");
const ADVICE = /build of Node\.js has no Temporal/;

beforeEach(() => void vi.stubGlobal("Temporal", undefined));
afterEach(() => void vi.unstubAllGlobals());

function nodeWith(...types: WireType[]) {
  const warn = vi.fn();
  const settings = { types, maxDepth: 20, maxMessageBytes: 1_000 };
  const context = { logger: { warn }, settings, singletons: { maxStateBytes: 1_000 } };
  return { codec: new NodeCodec(context as unknown as ActorRuntimeContext, vi.fn<WireContext["toRef"]>()), warn };
}

const WAYS: [string, (codec: NodeCodec, value: unknown) => unknown][] = [
  ["sent", (codec, value) => codec.unpack(codec.packMessage(value))],
  ["copied", (codec, value) => codec.copy(value)],
  ["stored", ({ wire }, value) => fromStored(wire, toStored(wire, value, 10, 1_000))],
];

it.each(WAYS)("without Temporal, the value of a polyfill is refused when it is %s", (_, pass) => {
  expect(() => pass(nodeWith().codec, { day })).toThrow(ADVICE);
});

it.each(WAYS)("without Temporal, the value of a registered polyfill keeps its class when it is %s", (_, pass) => {
  const { PlainDate } = polyfill;
  const { codec } = nodeWith(wireType({ name: "Day", class: PlainDate, encode: String, decode: PlainDate.from }));
  expect(day.equals(pass(codec, day) as Temporal.PlainDate)).toBe(true);
});

it.each(WAYS)(
  "the value of a polyfill that becomes global after the start keeps its class when it is %s",
  (_, pass) => {
    const { codec } = nodeWith();
    vi.stubGlobal("Temporal", polyfill);
    expect(pass(codec, day)).toBeInstanceOf(polyfill.PlainDate);
  },
);

it("without Temporal, a handed-over state arrives with the string of a polyfill's value, and the node warns", async () => {
  const { codec, warn } = nodeWith();
  const states = codec.unpackState(codec.packStates(new Map([["room", { day, guests: 2 }]])));
  expect(states).toEqual(new Map([["room", { day: "2030-01-02", guests: 2 }]]));
  await vi.waitFor(() => expect(warn).toHaveBeenCalledWith({ class: "PlainDate" }, expect.stringMatching(ADVICE)));
});

it.each([
  ["Temporal.PlainDate", "2030-01-02"],
  ["Temporal.ZonedDateTime", "2030-07-01T10:00:00Z[Europe/Berlin][u-ca=iso8601]"],
  ["Temporal.Duration", [0, 0, 0, 1, 0, 0, 0, 0, 0, 0]],
])("a node without Temporal says what it needs to read a %s of another node", (name, value) => {
  expect(() => fromStored(nodeWith().codec.wire, { $: "Type", name, value })).toThrow(ADVICE);
});
