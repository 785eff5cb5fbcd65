import { describe, expect, it } from "vitest";
import { promisesSettled } from "../../testkit/src/promise-activity.js";
import { VirtualClock } from "../../testkit/src/virtual-clock.js";
import { canAnnounce } from "../src/adapter/index.js";
import {
  type DiscoveryDefinition,
  DiscoveryError,
  defineDiscovery,
  type Listed,
  listingChannel,
  unreadable,
} from "../src/index.js";
import { endpoints } from "./support/consumer.js";

const never = () => new Promise<never>(() => {});
const lookup = async () => ["a:1"];

describe("definition of a discovery", () => {
  it.each<[string, object]>([
    ["name", { name: "", lookup }],
    ["name", { name: undefined, lookup }],
    ["lookup or subscribe", { name: "x" }],
    ["lookup or subscribe", { name: "x", lookup: "a:1" }],
    ["pollMs", { name: "x", lookup, pollMs: 0 }],
    ["pollMs", { name: "x", lookup, pollMs: Number.NaN }],
    ["pollMs", { name: "x", lookup, pollMs: "5s" }],
    ["minPollMs", { name: "x", lookup, minPollMs: -1 }],
    ["minPollMs", { name: "x", lookup, minPollMs: 2_000, maxPollMs: 1_000 }],
    ["maxPollMs", { name: "x", lookup, maxPollMs: 0 }],
    ["timeoutMs", { name: "x", lookup, timeoutMs: 0 }],
    ["defaultPort", { name: "x", lookup, defaultPort: 0 }],
  ])("an invalid definition is rejected with INVALID_OPTION, which names %s", (field, definition) => {
    const define = () => defineDiscovery(definition as DiscoveryDefinition);
    expect(define).toThrow(expect.objectContaining({ code: "INVALID_OPTION" }));
    expect(define).toThrow(new RegExp(`: ${field} must be `));
  });

  it.each<[object, RegExp]>([
    [{ name: "" }, /^defineDiscovery: name must be a string/],
    [{ lookup: undefined }, /^x: lookup or subscribe must be a function/],
    [{ checkMs: 0 }, /checkMs must be more than 0 ms/],
    [{ minPollMs: 300_001 }, /minPollMs must be at most maxPollMs \(300000\)/],
    [{ defaultPort: 65_536 }, /defaultPort must be a port/],
    [{ changes: never, subscribe: never }, /changes must be combined with lookup, and not with subscribe/],
    [{ lookupRecords: never }, /lookupRecords must be combined with changes/],
    [{ registration: { register: never } }, /registration\.unregister must be a function/],
    [{ registration: { register: never, unregister: never, timeoutMs: 0 } }, /registration\.timeoutMs must be more/],
    [{ registration: { register: never, unregister: never, renewMs: 0 } }, /registration\.renewMs must be more/],
  ])("the error for %o says what is needed: %s", (fields, words) => {
    expect(() => defineDiscovery({ name: "x", lookup, ...fields })).toThrow(words);
  });

  it("minPollMs can equal maxPollMs, and timeoutMs shows in the discovery", () => {
    expect(defineDiscovery({ name: "x", lookup, minPollMs: 7, maxPollMs: 7, timeoutMs: 1 }).timeoutMs).toBe(1);
  });

  it("an undefined option gets its default", async () => {
    const definition = { name: "x", lookup, pollMs: undefined, timeoutMs: undefined } as unknown as DiscoveryDefinition;
    expect(endpoints(await defineDiscovery(definition).lookup())).toEqual(["a:1"]);
  });

  it("the result can announce only if the definition has `announce`", () => {
    expect(canAnnounce(defineDiscovery({ name: "x", lookup }))).toBe(false);
    expect(canAnnounce(defineDiscovery({ name: "x", lookup, announce: never }))).toBe(true);
  });

  it("a definition can be an object with state", async () => {
    class Adapter implements DiscoveryDefinition {
      readonly name = "x";
      readonly #host = "a";
      async lookup() {
        return [`${this.#host}:1`];
      }
      async *subscribe() {
        yield [`${this.#host}:2`];
      }
      async announce() {
        return { withdraw: async () => void this.#host };
      }
      async dispose() {
        void this.#host;
      }
    }
    const discovery = defineDiscovery(new Adapter() as Adapter & Required<Pick<DiscoveryDefinition, "announce">>);
    expect(endpoints(await discovery.lookup())).toEqual(["a:1"]);
    expect(endpoints((await discovery.subscribe()[Symbol.asyncIterator]().next()).value)).toEqual(["a:2"]);
    await discovery.announce({ host: "self", port: 1 });
    await discovery[Symbol.asyncDispose]();
  });
});

describe("lookup", () => {
  it("lookup() normalizes the instances and reports malformed ones", async () => {
    const problems: string[] = [];
    const discovery = defineDiscovery({ name: "x", lookup: async () => ["b", "b:7", "?"], defaultPort: 7 });
    const listing = await discovery.lookup({ report: ({ code }) => problems.push(code) });
    expect(listing).toEqual([{ host: "b", port: 7 }]);
    expect(problems).toEqual(["MALFORMED_RECORD"]);
  });

  it("lookup() fails with the reasons if all records are malformed", async () => {
    const reported: string[] = [];
    const discovery = defineDiscovery({
      name: "x",
      lookup: async () => ["b", "c:0", unreadable("d is cut short."), "e", "f"],
    });
    const request = { report: ({ code }: DiscoveryError) => void reported.push(code) };
    const failure = { code: "INVALID_RESPONSE", adapter: "x", retryable: true };
    await expect(discovery.lookup(request)).rejects.toMatchObject(failure);
    await expect(discovery.lookup()).rejects.toThrow(
      /none can be read: "b" .* "c:0" .* d is cut short\. \(and 2 more\)$/,
    );
    await expect(discovery.subscribe()[Symbol.asyncIterator]().next()).rejects.toMatchObject(failure);
    expect(reported).toEqual(Array(5).fill("MALFORMED_RECORD"));
  });

  it("without `lookup`, lookup() returns the first listing of a session and closes it", async () => {
    let closed = 0;
    const discovery = defineDiscovery({
      name: "x",
      async *subscribe() {
        try {
          yield ["a:1"];
          yield ["b:1"];
        } finally {
          closed++;
        }
      },
    });
    expect(endpoints(await discovery.lookup())).toEqual(["a:1"]);
    await promisesSettled();
    expect(closed).toBe(1);
  });

  it("lookup() fails with ENDED if the session ends without a listing", async () => {
    const discovery = defineDiscovery({ name: "x", async *subscribe() {} });
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "ENDED", adapter: "x" });
  });

  it.each([undefined, null, 7, "a:1", {}, { instances: "a:1" }])(
    "lookup() fails with INVALID_RESPONSE for %j",
    async (found) => {
      const discovery = defineDiscovery({ name: "x", lookup: async () => found as Listed });
      await expect(discovery.lookup()).rejects.toMatchObject({ code: "INVALID_RESPONSE", adapter: "x" });
    },
  );

  it("lookup() fails with TIMED_OUT after the time-out, aborts the definition and leaves no timer", async () => {
    const clock = new VirtualClock();
    let signal: AbortSignal | undefined;
    const discovery = defineDiscovery({
      name: "x",
      clock,
      lookup: (request) => {
        signal = request.signal;
        return never();
      },
    });
    const failure = expect(discovery.lookup()).rejects.toMatchObject({
      code: "TIMED_OUT",
      adapter: "x",
      retryable: true,
      message: "x: the lookup took longer than 3000 ms.",
    });
    await clock.advance(2_999);
    expect(signal?.aborted).toBe(false);
    await clock.advance(1);
    await failure;
    expect(signal?.aborted).toBe(true);
    expect(clock.pending).toBe(0);
  });

  it("lookup() cancels its timer after the answer", async () => {
    const clock = new VirtualClock();
    await defineDiscovery({ name: "x", clock, lookup }).lookup();
    expect(clock.pending).toBe(0);
  });

  it("lookup() rejects with the signal's reason at once, even if the definition does not react", async () => {
    const clock = new VirtualClock();
    const abort = new AbortController();
    const discovery = defineDiscovery({ name: "x", clock, lookup: never });
    const reason = new Error("no longer needed");
    const failure = expect(discovery.lookup({ signal: abort.signal })).rejects.toBe(reason);
    abort.abort(reason);
    await failure;
    expect(clock.pending).toBe(0);
  });

  it("an aborted signal prevents the lookup", async () => {
    let asked = 0;
    const discovery = defineDiscovery({ name: "x", lookup: async () => [`a:${++asked}`] });
    await expect(discovery.lookup({ signal: AbortSignal.abort("no") })).rejects.toBe("no");
    expect(asked).toBe(0);
  });

  it("an error of the definition is wrapped with the name of the discovery, and a DiscoveryError is not", async () => {
    const cause = new Error("ECONNREFUSED 127.0.0.1:8500");
    const throwing = (thrown: unknown) =>
      defineDiscovery({
        name: "x",
        lookup: () => {
          throw thrown;
        },
      }).lookup();
    await expect(throwing(cause)).rejects.toMatchObject({
      code: "UNAVAILABLE",
      adapter: "x",
      retryable: true,
      cause,
      message: "x: ECONNREFUSED 127.0.0.1:8500",
    });
    await expect(throwing("just a text")).rejects.toMatchObject({ code: "UNAVAILABLE", message: "x: just a text" });
    const own = new DiscoveryError("FORBIDDEN", "needs the verb watch");
    await expect(throwing(own)).rejects.toBe(own);
  });

  it.each([
    ["string", "a:1"],
    ["undefined", undefined],
    ["object", { nodes: ["a:1"] }],
    ["string", { instances: "a:1" }],
  ])("the error says that a result of the type %s is not a list of instances: %j", async (what, found) => {
    const discovery = defineDiscovery({ name: "x", lookup: async () => found as unknown as Listed });
    const message = `x: expected a list of instances, got ${what}.`;
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "INVALID_RESPONSE", message });
  });

  it("an error while the list is read is wrapped", async () => {
    const discovery = defineDiscovery({
      name: "x",
      lookup: async () =>
        (function* () {
          yield "a:1";
          throw new Error("the page is gone");
        })(),
    });
    await expect(discovery.lookup()).rejects.toMatchObject({ code: "UNAVAILABLE", message: "x: the page is gone" });
  });
});

describe("dispose", () => {
  it("dispose() works before the first use and closes the definition once", async () => {
    let disposals = 0;
    const discovery = defineDiscovery({
      name: "x",
      lookup,
      dispose: async () => {
        disposals++;
      },
    });
    await Promise.all([discovery[Symbol.asyncDispose](), discovery[Symbol.asyncDispose]()]);
    await discovery[Symbol.asyncDispose]();
    expect(disposals).toBe(1);
  });

  it("all calls after dispose() fail with DISPOSED", async () => {
    const discovery = defineDiscovery({ name: "x", lookup, announce: never });
    await discovery[Symbol.asyncDispose]();
    const disposed = { code: "DISPOSED", adapter: "x", retryable: false };
    await expect(discovery.lookup()).rejects.toMatchObject(disposed);
    await expect(discovery.announce({ host: "a", port: 1 })).rejects.toMatchObject(disposed);
    await expect(discovery.subscribe()[Symbol.asyncIterator]().next()).rejects.toMatchObject(disposed);
  });

  it("dispose() rejects a lookup in progress", async () => {
    const clock = new VirtualClock();
    const discovery = defineDiscovery({ name: "x", clock, lookup: never });
    const failure = expect(discovery.lookup()).rejects.toMatchObject({ code: "DISPOSED" });
    void discovery[Symbol.asyncDispose]();
    await failure;
  });

  it("dispose() closes the definition after its sessions have cleaned up", async () => {
    const order: string[] = [];
    const discovery = defineDiscovery({
      name: "x",
      async *subscribe({ signal }) {
        try {
          yield* listingChannel(signal);
        } finally {
          await promisesSettled();
          order.push("session");
        }
      },
      dispose: async () => {
        order.push("definition");
      },
    });
    void discovery.subscribe()[Symbol.asyncIterator]().next();
    await discovery[Symbol.asyncDispose]();
    expect(order).toEqual(["session", "definition"]);
  });

  it("dispose() waits for an iterator that returns slowly", async () => {
    const order: string[] = [];
    const channel = listingChannel();
    const discovery = defineDiscovery({
      name: "x",
      subscribe: () => ({
        [Symbol.asyncIterator]: () => ({
          next: () => channel.next(),
          async return() {
            channel.end();
            await promisesSettled();
            order.push("returned");
            return { done: true as const, value: undefined };
          },
        }),
      }),
      dispose: async () => {
        order.push("disposed");
      },
    });
    void discovery.subscribe()[Symbol.asyncIterator]().next();
    await discovery[Symbol.asyncDispose]();
    expect(order).toEqual(["returned", "disposed"]);
  });

  it("dispose() does not wait longer than 250 ms for a session that ignores its signal", async () => {
    const clock = new VirtualClock();
    let disposed = false;
    const discovery = defineDiscovery({ name: "x", clock, lookup: never });
    discovery.lookup().catch(() => {});
    void discovery[Symbol.asyncDispose]().then(() => {
      disposed = true;
    });
    await clock.advance(249);
    expect(disposed).toBe(false);
    await clock.advance(1);
    expect(disposed).toBe(true);
    expect(clock.pending).toBe(0);
  });

  it("dispose() fails with TIMED_OUT if the definition does not close in time, and passes on its error", async () => {
    const clock = new VirtualClock();
    const stuck = defineDiscovery({ name: "x", clock, timeoutMs: 100, lookup, dispose: never });
    const failure = expect(stuck[Symbol.asyncDispose]()).rejects.toMatchObject({ code: "TIMED_OUT" });
    await clock.advance(100);
    await failure;
    const broken = defineDiscovery({ name: "x", lookup, dispose: () => Promise.reject(new Error("still in use")) });
    await expect(broken[Symbol.asyncDispose]()).rejects.toMatchObject({ message: "x: still in use" });
  });
});
