import { type Announcer, type ServiceDiscovery, type ServiceInstance, supervise } from "@rollcall/core";
import { expect } from "vitest";
import type { Cleanup } from "../cleanup.ts";

export const instance = (number: number): ServiceInstance => ({
  host: `10.0.0.${number}`,
  port: 7337,
  id: `n${number}`,
});

/** The steps of tests that reach one registry in different ways. @param create the adapter, with defaults for options */
export function deployments<Options>(create: (options: Options) => ServiceDiscovery & Announcer & AsyncDisposable) {
  /** A discovery that is disposed after the test. */
  function opened(options: Options, onEnd: Cleanup) {
    const discovery = create(options);
    onEnd(() => discovery[Symbol.asyncDispose]());
    return discovery;
  }

  /** The ids of the latest listing of a subscription, as a cluster follows it. */
  function following(options: Options, onEnd: Cleanup): () => string {
    const discovery = supervise(opened(options, onEnd));
    onEnd(() => discovery[Symbol.asyncDispose]?.());
    let ids = "none";
    void (async () => {
      for await (const listing of discovery.subscribe()) ids = String(listing.map(({ id }) => id).sort());
    })();
    return () => ids;
  }

  /** Expects that two discoveries find the announcements of each other, and their withdrawals. */
  async function meet(here: Options, there: Options, onEnd: Cleanup): Promise<void> {
    const [one, two] = [opened(here, onEnd), opened(there, onEnd)];
    const [seenHere, seenThere] = [following(here, onEnd), following(there, onEnd)];
    const first = await one.announce(instance(1));
    const second = await two.announce(instance(2));
    await expect.poll(() => [seenHere(), seenThere()]).toEqual(["n1,n2", "n1,n2"]);
    await first[Symbol.asyncDispose]();
    await expect.poll(() => [seenHere(), seenThere()]).toEqual(["n2", "n2"]);
    await second[Symbol.asyncDispose]();
    expect(await one.lookup()).toEqual([]);
  }

  return { opened, following, meet };
}
