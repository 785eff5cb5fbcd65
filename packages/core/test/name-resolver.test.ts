import { sleep } from "@rollcall/core";
import { VirtualClock } from "@rollcall/testkit";
import { describe, expect, it } from "vitest";
import { NameResolver } from "../src/address/name-resolver.js";

/** glibc asks the second name server after 5 s (`RES_TIMEOUT`, resolv.conf(5)). */
function resolver() {
  const clock = new VirtualClock();
  const { signal } = new AbortController();
  const system = { delayMs: 5_000, result: "10.0.0.7", running: 0, lookups: 0 };
  const names = new NameResolver(clock, async () => {
    system.lookups++;
    system.running++;
    await sleep(clock, system.delayMs, signal);
    system.running--;
    if (system.result.startsWith("E")) throw Object.assign(new Error(), { code: system.result });
    return [system.result];
  });
  const resolve = (host = "orders-1") => names.resolve(host, 500, signal).then(String, ({ code }) => code);
  return { clock, system, resolve, settled: () => clock.settle(resolve()) };
}

describe("a slow resolver", () => {
  it("gives its late result to the next caller, and the last result while it is slow again", async () => {
    const { clock, system, settled } = resolver();
    expect([await settled(), await settled()]).toEqual(["ETIMEDOUT", "ETIMEDOUT"]);
    await clock.advance(5_000);
    expect(await settled()).toBe("10.0.0.7");
    expect(system.lookups).toBe(1);
    await clock.advance(60_000);
    expect(await settled()).toBe("10.0.0.7");
    expect(system.lookups).toBe(2);
  });

  it("gets two lookups at a time, and none for callers that have given up", async () => {
    const { clock, system, resolve } = resolver();
    await clock.settle(Promise.all(Array.from({ length: 100 }, (_, at) => resolve(`orders-${at}`))));
    await clock.advance(60_000);
    expect(system).toMatchObject({ lookups: 2, running: 0 });
  });
});

describe("a quick resolver", () => {
  it("is asked for many names in turn", async () => {
    const { clock, system, resolve } = resolver();
    system.delayMs = 1;
    const all = await clock.settle(Promise.all(Array.from({ length: 100 }, (_, at) => resolve(`orders-${at}`))));
    expect(new Set(all)).toEqual(new Set(["10.0.0.7"]));
  });

  it("is asked each time, and only a passing failure leaves the last result in force", async () => {
    const { system, settled } = resolver();
    system.delayMs = 1;
    const seen: string[] = [];
    for (system.result of ["10.0.0.7", "10.0.0.8", "EAI_AGAIN", "ENOTFOUND"]) seen.push(await settled());
    expect(seen).toEqual(["10.0.0.7", "10.0.0.8", "10.0.0.8", "ENOTFOUND"]);
  });
});
