import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it, vi } from "vitest";
import {
  defineStore,
  type Store,
  type StoreDefinition,
  type StoreRequest,
  type StoreSnapshot,
} from "../src/store/index.js";

const ID = { collection: "shop/cart", key: "a" };
const WRITE = { ...ID, version: 1, alarms: [], shard: 0 };
const never = () => new Promise<never>(() => {});

function storeWith(methods: object) {
  const clock = new VirtualClock();
  const definition = { name: "mine", clock, claim: never, commit: never, due: never, keys: never, ...methods };
  return { clock, store: defineStore(definition as StoreDefinition) };
}

describe("a store of defineStore", () => {
  it.each([
    [{ name: "" }, "defineStore: name must be a string."],
    [{ due: undefined }, "mine: due must be a function."],
    [{ timeoutMs: "5s" }, "mine: timeoutMs must be more than 0 ms."],
  ])("is refused with %o", (methods, message) => {
    expect(() => storeWith(methods)).toThrow(message);
  });

  it("times out, aborts the signal of the method, and repeats nothing", async () => {
    const commit = vi.fn((_: unknown, _request: { signal: AbortSignal }) => never());
    const { clock, store } = storeWith({ commit });
    await expect(clock.settle(store.commit([WRITE]))).rejects.toMatchObject({ code: "TIMED_OUT", adapter: "mine" });
    expect(commit.mock.calls.map(([, { signal }]) => signal.aborted)).toEqual([true]);
  });

  it.each([
    ["too few records", []],
    ["a version that is a string, as drivers return bigint", [{ version: "1", state: null, alarms: [] }]],
    ["a state that the driver has parsed", [{ version: 1, state: {}, alarms: [] }]],
    ["a time that is a Date", [{ version: 1, state: null, alarms: [{ name: "a", at: new Date(0) }] }]],
    ["a missing record", [undefined]],
  ])("does not pass on %s", async (_, records) => {
    const { clock, store } = storeWith({ claim: () => records });
    await expect(store.claim([ID])).rejects.toMatchObject({ code: "INVALID_RESPONSE" });
    await clock.advance(0);
    expect(clock.pending).toBe(0);
  });

  it("gives an error of the driver a code, and keeps it as the cause", async () => {
    const cause = new Error("disk full");
    const { store } = storeWith({ commit: () => Promise.reject(cause) });
    await expect(store.commit([WRITE])).rejects.toMatchObject({
      code: "UNAVAILABLE",
      message: "mine: disk full",
      cause,
    });
  });

  it("rejects with the reason of an abort", async () => {
    const { clock, store } = storeWith({});
    const controller = new AbortController();
    const claiming = store.claim([ID], controller);
    controller.abort("enough");
    await expect(claiming).rejects.toBe("enough");
    expect(clock.pending).toBe(0);
  });

  it("ends its requests when it is disposed, disposes once, and refuses later ones", async () => {
    const dispose = vi.fn();
    const { clock, store } = storeWith({ dispose });
    const ended = expect(store.claim([ID])).rejects.toMatchObject({ code: "DISPOSED" });
    await Promise.all([store[Symbol.asyncDispose](), store[Symbol.asyncDispose](), ended]);
    await expect(store.claim([ID])).rejects.toMatchObject({ code: "DISPOSED" });
    expect([dispose.mock.calls.length, clock.pending]).toEqual([1, 0]);
  });
});

describe("a snapshot of defineStore", () => {
  const QUERY = { collection: ID.collection, from: "", limit: 1 };
  const snapshotWith = (methods: object = {}) => ({
    keys: () => ["a"],
    read: never,
    collections: never,
    [Symbol.asyncDispose]: vi.fn(),
    ...methods,
  });
  const open = (store: Store, request?: StoreRequest) => store.snapshot?.(request) as Promise<StoreSnapshot>;

  it("has a timeout for its opening, and is disposed if it opens later", async () => {
    const [late, opened] = [Promise.withResolvers(), snapshotWith()];
    const { clock, store } = storeWith({ snapshot: () => late.promise });
    await expect(clock.settle(open(store))).rejects.toMatchObject({ code: "TIMED_OUT" });
    late.resolve(opened);
    await clock.advance(0);
    expect(opened[Symbol.asyncDispose]).toHaveBeenCalledOnce();
  });

  it("stops opening when its signal aborts", async () => {
    const controller = new AbortController();
    const opening = open(storeWith({ snapshot: never }).store, controller);
    controller.abort("enough");
    await expect(opening).rejects.toBe("enough");
  });

  it("times out, and gets no request after that", async () => {
    const { clock, store } = storeWith({ snapshot: () => snapshotWith() });
    await using snapshot = await open(store);
    expect(await snapshot.keys(QUERY)).toEqual(["a"]);
    await expect(clock.settle(snapshot.read([ID]))).rejects.toMatchObject({ code: "TIMED_OUT" });
    await expect(snapshot.keys(QUERY)).rejects.toMatchObject({ code: "UNAVAILABLE" });
  });

  it("is disposed once, at the latest with its store", async () => {
    const opened = snapshotWith();
    const { store } = storeWith({ snapshot: () => opened });
    const snapshot = await open(store);
    await store[Symbol.asyncDispose]();
    expect(opened[Symbol.asyncDispose]).toHaveBeenCalledOnce();
    await snapshot[Symbol.asyncDispose]();
    expect(opened[Symbol.asyncDispose]).toHaveBeenCalledOnce();
  });

  it.each([[null], [snapshotWith({ read: undefined })]])("is refused if it lacks a method", async (opened) => {
    await expect(open(storeWith({ snapshot: () => opened }).store)).rejects.toMatchObject({ code: "INVALID_RESPONSE" });
  });

  it("is not copied into a wrapper, whose read it would go past", () => {
    expect({ ...storeWith({ snapshot: never }).store }.snapshot).toBeUndefined();
  });
});

describe("the methods that do the work of another one", () => {
  const none = () => [];
  const methods = { claim: none, commit: none, due: none, dueOfAll: none, keys: none, read: none };
  const store = defineStore({ name: "wrapped", ...methods, snapshot: () => undefined });

  it("are missing in a wrapper that has replaced the other method", () => {
    const own = { due: none, read: none };
    expect([typeof store.dueOfAll, typeof store.snapshot]).toEqual(["function", "function"]);
    for (const wrapper of [{ ...store, ...own }, Object.assign(Object.create(store), own)])
      expect([wrapper.dueOfAll, wrapper.snapshot]).toEqual([undefined, undefined]);
  });

  it("can be wrapped by a proxy", async () => {
    const traced = new Proxy(store, { get: (target, name) => Reflect.get(target, name).bind(target) });
    expect(await traced.dueOfAll?.([])).toEqual([]);
  });
});
