import { AsyncLocalStorage } from "node:async_hooks";
import { setTimeout as sleep } from "node:timers/promises";
import { describe, expect, it, vi } from "vitest";
import { detached } from "../src/adapter/index.js";
import { defineDiscovery, supervise, systemClock } from "../src/index.js";

const request = new AsyncLocalStorage<string>();

describe("detached", () => {
  it("an action and everything that it starts run outside the context of the request", async () => {
    const seen = await request.run("Alice's", async () => {
      const within = detached(async () => {
        const now = request.getStore();
        await sleep(1);
        return [
          now,
          request.getStore(),
          await new Promise((resolve) => setImmediate(() => resolve(request.getStore()))),
        ];
      });
      return [...(await within), request.getStore()];
    });
    expect(seen).toEqual([undefined, undefined, undefined, "Alice's"]);
  });

  it("what an action sets with enterWith reaches neither its caller nor a later action", () => {
    detached(() => request.enterWith("Alice's"));
    expect([request.getStore(), detached(() => request.getStore())]).toEqual([undefined, undefined]);
  });

  it("an action has no context although the package is first loaded during a request", async () => {
    vi.resetModules();
    const fresh = await request.run("Alice's", () => import("../src/runtime/detached.js"));
    expect(fresh.detached).not.toBe(detached);
    expect(fresh.detached(() => request.getStore())).toBeUndefined();
  });
});

describe("objects that outlive the request that created them", () => {
  it("a timer does not run in the context of the request", async () => {
    for (const delayMs of [0, 1]) {
      const seen = await request.run("Alice's", () => {
        return new Promise((resolve) => systemClock.schedule(delayMs, () => resolve(request.getStore())));
      });
      expect(seen).toBeUndefined();
    }
  });

  it("a session of a discovery does not run in the context of the request", async () => {
    const seen: unknown[] = [];
    const see = (where: string) => seen.push(`${where}: ${request.getStore()}`);
    await request.run("Alice's", async () => {
      const discovery = supervise(
        defineDiscovery({
          name: "seen",
          async *subscribe({ signal }) {
            signal.addEventListener("abort", () => see("abort"));
            see("subscribe");
            yield ["10.0.0.1:1"];
            await new Promise((resolve) => signal.addEventListener("abort", resolve));
          },
          async lookup() {
            see("lookup");
            return [];
          },
          async announce() {
            see("announce");
            return { withdraw: async () => void see("withdraw") };
          },
        }),
        { onChange: ({ state }) => see(state) },
      );
      for await (const _ of discovery.subscribe()) break;
      await discovery.lookup();
      await (await discovery.announce({ host: "10.0.0.2", port: 1 }))[Symbol.asyncDispose]();
      await discovery[Symbol.asyncDispose]();
    });
    expect(seen.map(String).sort()).toEqual(
      ["abort", "announce", "idle", "live", "lookup", "opening", "subscribe", "withdraw"].map(
        (at) => `${at}: undefined`,
      ),
    );
  });
});
