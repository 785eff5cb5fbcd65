import { describe, expect, it } from "vitest";
import { VirtualClock } from "../../../testkit/src/virtual-clock.js";
import {
  defineLease,
  LEASE_DEFAULTS,
  MAX_VALUE_BYTES,
  type ValuesDefinition,
  type VersionedValues,
} from "../../src/lease/index.js";
import { world } from "./support.js";

const BASE = { name: "test", take: async () => undefined, renew: async () => false, give: async () => {} };
const NEW = { version: undefined };

/** A lease whose registry responds to each request in this way. Default: never. */
function leaseThat(respond: () => Promise<undefined> = () => new Promise(() => {})) {
  const clock = new VirtualClock();
  const signals: AbortSignal[] = [];
  const step = (signal: AbortSignal) => {
    signals.push(signal);
    return respond();
  };
  const lease = defineLease({
    ...BASE,
    clock,
    values: { read: (_, { signal }) => step(signal), replace: (_, __, { signal }) => step(signal) },
  });
  return { clock, lease, signals, values: lease.values as VersionedValues };
}

describe("the values of a defined lease", () => {
  it("are absent if the definition has none", () => {
    expect(defineLease(BASE)).not.toHaveProperty("values");
  });

  it("need both methods", () => {
    const values = { read: async () => undefined } as unknown as ValuesDefinition;
    expect(() => defineLease({ ...BASE, values })).toThrow(/values\.replace/);
  });

  it("are replaced only with the present version", async () => {
    const { a, b } = world();
    const version = await a.values?.replace("key", "first", NEW);
    expect(await b.values?.replace("key", "refused", NEW)).toBeUndefined();
    const next = await b.values?.replace("key", "😀", { version });
    expect(await a.values?.read("key")).toEqual({ value: "😀", version: next });
  });

  it.each([
    ["an empty key", "", "value"],
    ["too many bytes", "key", `${"ä".repeat(MAX_VALUE_BYTES / 2)}a`],
    ["U+0000", "key", "a\0"],
    ["a lone surrogate", "key", "a\ud83d"],
    ["a number", "key", 1 as never],
  ])("refuse %s without a request", async (_, key, value) => {
    const { signals, values } = leaseThat(async () => undefined);
    await expect(values.replace(key, value, NEW)).rejects.toMatchObject({ code: "INVALID_OPTION" });
    expect(signals).toEqual([]);
  });
});

describe.each<[string, (values: VersionedValues, signal?: AbortSignal) => Promise<unknown>]>([
  ["read", (values, signal) => values.read("key", { signal })],
  ["write", (values, signal) => values.replace("key", "value", { ...NEW, signal })],
])("the %s of a value", (_, ask) => {
  it("times out, and aborts its request", async () => {
    const { clock, signals, values } = leaseThat();
    const failed = ask(values).catch((error) => error);
    await clock.advance(LEASE_DEFAULTS.timeoutMs + 1);
    expect(await failed).toMatchObject({ code: "TIMED_OUT" });
    expect(signals.map(({ aborted }) => aborted)).toEqual([true]);
  });

  it("gives a code to an error of the client", async () => {
    const { values } = leaseThat(() => Promise.reject(new Error("reset")));
    await expect(ask(values)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("rejects with the reason of its signal, and is not sent after an abort", async () => {
    const { signals, values } = leaseThat();
    const controller = new AbortController();
    const asking = ask(values, controller.signal);
    controller.abort("enough");
    await expect(asking).rejects.toBe("enough");
    await expect(ask(values, controller.signal)).rejects.toBe("enough");
    expect(signals).toHaveLength(1);
  });

  it("fails when the lease is disposed, and after that", async () => {
    const { lease, values } = leaseThat();
    const failed = ask(values).catch((error) => error);
    await lease[Symbol.asyncDispose]();
    expect(await failed).toMatchObject({ code: "DISPOSED" });
    await expect(ask(values)).rejects.toMatchObject({ code: "DISPOSED" });
  });
});
