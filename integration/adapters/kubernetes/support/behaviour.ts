import { describe, expect, it } from "vitest";
import {
  endpointOf,
  PODS,
  pod,
  running,
  SLICES,
  slice,
  type WrittenEndpoint,
} from "../../../../adapters/kubernetes/test/support/objects.ts";
import type { ApiServer } from "./api-server.ts";
import { failureOf, RegistryFixture } from "./registry-fixture.ts";

/** An endpoint of a pod called `orders-N`. */
export function endpoint(
  number: number,
  conditions: WrittenEndpoint["conditions"] = {},
  host = `10.1.0.${number}`,
): WrittenEndpoint {
  const made = endpointOf({
    host,
    port: 0,
    id: `uid-${number}`,
    metadata: { pod: `orders-${number}`, node: `node-${number}`, zone: "b" },
  });
  return { ...made, conditions: { ...made.conditions, ...conditions } };
}

/** The tests of the adapter that run with the real API server and with the stand-in. */
export function behaviour(start: () => Promise<ApiServer>): void {
  describe("EndpointSlices", { concurrent: true }, () => {
    it("are merged from several slices, with each pod once", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1), endpoint(2)] }));
      await fixture.create(SLICES, slice("orders", "two", { endpoints: [endpoint(2), endpoint(3)] }));
      await fixture.create(SLICES, slice("others", "three", { endpoints: [endpoint(4)] }));
      const subscriber = await fixture.subscribe();
      await subscriber.lists("10.1.0.1", "10.1.0.2", "10.1.0.3");
      await fixture.delete(SLICES, "one");
      await subscriber.lists("10.1.0.2", "10.1.0.3");
      expect(subscriber.listings).toHaveLength(2);
    });

    it("contain pod, node, zone and readiness as metadata", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)] }));
      const subscriber = await fixture.subscribe();
      const [instance] = await subscriber.lists("10.1.0.1");
      const metadata = { pod: "orders-1", node: "node-1", zone: "b", ready: "true" };
      expect(instance).toEqual({ host: "10.1.0.1", port: 7337, id: "uid-1", metadata });
    });

    it("include pods that are not ready by default, and never terminating ones", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      const endpoints = [
        endpoint(1),
        endpoint(2, { ready: false, serving: false }),
        endpoint(3, { ready: false, serving: true, terminating: true }),
        // Pods have this state while they terminate if the service sets publishNotReadyAddresses.
        endpoint(4, { ready: true, serving: true, terminating: true }),
      ];
      await fixture.create(SLICES, slice("orders", "one", { endpoints }));
      const [all, ready] = [await fixture.subscribe(), await fixture.subscribe({ includeNotReady: false })];
      await all.lists("10.1.0.1", "10.1.0.2");
      await ready.lists("10.1.0.1");
      await fixture.replace(
        SLICES,
        slice("orders", "one", { endpoints: [endpoint(1, { terminating: true }), endpoint(2)] }),
      );
      await all.lists("10.1.0.2");
      await ready.lists("10.1.0.2");
    });

    it("contain a pod with two address families once, with IPv4 by default", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      await fixture.create(SLICES, slice("orders", "v4", { endpoints: [endpoint(1), endpoint(2)] }));
      await fixture.create(
        SLICES,
        slice("orders", "v6", { endpoints: [endpoint(1, {}, "fd00::1"), endpoint(3, {}, "fd00::3")] }),
      );
      await (await fixture.subscribe()).lists("10.1.0.1", "10.1.0.2", "fd00::3");
      await (await fixture.subscribe({ addressFamily: "IPv6" })).lists("fd00::1", "fd00::3");
      await (await fixture.subscribe({ addressFamily: "IPv4" })).lists("10.1.0.1", "10.1.0.2");
      await fixture.delete(SLICES, "v6");
      // Instances without a usable address are an error, not an empty listing.
      const { code, message } = await failureOf(fixture.lookup({ addressFamily: "IPv6" }));
      expect([code, message]).toEqual(["MISCONFIGURED", expect.stringContaining("addressFamily")]);
    });

    it("use the port with the configured name, which may differ between slices", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      const ports = (port: number) => [
        { name: "http", port: 80 },
        { name: "cluster", port },
        { name: "gossip", port: 99, protocol: "UDP" },
      ];
      await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)], ports: ports(7001) }));
      await fixture.create(SLICES, slice("orders", "two", { endpoints: [endpoint(2)], ports: ports(7002) }));
      const listed = await fixture.lookup({ portName: "cluster" });
      expect(listed.map(({ port }) => port).sort()).toEqual([7001, 7002]);
      expect((await fixture.lookup({ port: 4711 })).map(({ port }) => port)).toEqual([4711, 4711]);
      for (const [options, said] of [
        [{ portName: "grpc" }, /no single TCP port "grpc", but "http", "cluster"/],
        [{}, /several ports \("http", "cluster"\); choose one with portName/],
      ] as const) {
        const { code, message } = await failureOf(fixture.lookup(options));
        expect([code, message]).toEqual(["MISCONFIGURED", expect.stringMatching(said)]);
      }
    });

    it("are read to the last page", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      const numbers = Array.from({ length: 600 }, (_, index) => index);
      const made = numbers.map((number) => {
        const host = `10.2.${Math.floor(number / 250)}.${number % 250}`;
        return slice("orders", `s-${number}`, { endpoints: [endpoint(number, {}, host)] });
      });
      for (let from = 0; from < made.length; from += 50) await fixture.create(SLICES, ...made.slice(from, from + 50));
      expect(await fixture.lookup()).toHaveLength(600);
      const subscriber = await fixture.subscribe();
      await subscriber.sees((listing) => listing.length === 600);
      await fixture.delete(SLICES, "s-599");
      await subscriber.sees((listing) => listing.length === 599);
    });

    it("give an empty listing if there are none, even in a missing namespace", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      expect(await fixture.lookup()).toEqual([]);
      expect(await fixture.lookup({ namespace: "nobody-made-this" })).toEqual([]);
    });
  });

  describe("pods", { concurrent: true }, () => {
    const options = { labelSelector: { app: "orders" } };

    it("are listed from their first address until they end", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      const { writer } = fixture.server;
      const subscriber = await fixture.subscribe(options);
      await subscriber.lists();
      await fixture.create(PODS, pod("orders-1", { labels: { app: "orders" }, node: "node-1" }));
      const status = (ips: string[], ready = true) =>
        writer.setStatus(fixture.namespace, PODS, "orders-1", running(ips, ready));
      await status(["10.3.0.1", "fd00:3::1"], false);
      const [instance] = await subscriber.lists("10.3.0.1");
      expect(instance?.metadata).toEqual({ pod: "orders-1", node: "node-1", ready: "false" });
      expect((await fixture.lookup({ ...options, addressFamily: "IPv6" }))[0]?.host).toBe("fd00:3::1");
      expect(await fixture.lookup({ ...options, includeNotReady: false })).toEqual([]);
      await status(["10.3.0.1", "fd00:3::1"]);
      await subscriber.sees(([first]) => first?.metadata?.ready === "true");
      await writer.setStatus(fixture.namespace, PODS, "orders-1", { ...running(["10.3.0.1"]), phase: "Succeeded" });
      await subscriber.lists();
    });

    it("are added and removed when their labels change", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      const { writer } = fixture.server;
      for (const number of [1, 2]) {
        await fixture.create(PODS, pod(`orders-${number}`, { labels: { app: number === 1 ? "orders" : "others" } }));
        await writer.setStatus(fixture.namespace, PODS, `orders-${number}`, running([`10.3.1.${number}`]));
      }
      const subscriber = await fixture.subscribe({ labelSelector: "app=orders" });
      await subscriber.lists("10.3.1.1");
      const label = async (number: number, app: string) => {
        const path = `api/v1/namespaces/${fixture.namespace}/pods/orders-${number}`;
        const object = await writer.send("GET", path);
        await writer.send("PUT", path, { ...object, metadata: { ...object.metadata, labels: { app } } });
      };
      await label(2, "orders");
      await subscriber.lists("10.3.1.1", "10.3.1.2");
      await label(1, "others");
      await subscriber.lists("10.3.1.2");
    });

    it("cause an error that names an invalid selector", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      const { code, message } = await failureOf(fixture.lookup({ labelSelector: "app=a=b" }));
      expect([code, message]).toEqual(["MISCONFIGURED", expect.stringContaining('"app=a=b"')]);
    });
  });

  describe("a watch", { concurrent: true }, () => {
    it("receives changes between the list request and its own start", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)] }));
      const iterator = (await fixture.discovery()).subscribe()[Symbol.asyncIterator]();
      expect((await iterator.next()).value).toHaveLength(1);
      // Data is held back from here on. If the watch has not started yet, it starts after this change.
      fixture.proxy.hold();
      await fixture.create(SLICES, slice("orders", "two", { endpoints: [endpoint(2)] }));
      fixture.proxy.pass();
      expect((await iterator.next()).value).toHaveLength(2);
      await iterator.return?.();
    });

    it("continues at the same version after the server has closed it", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)] }));
      const subscriber = await fixture.subscribe({ watchMs: 1_000 });
      await subscriber.lists("10.1.0.1");
      for (const number of [2, 3, 4]) {
        const { bytesThere } = fixture.proxy;
        while (fixture.proxy.bytesThere === bytesThere) await new Promise((resolve) => setTimeout(resolve, 20));
        await fixture.create(SLICES, slice("orders", `s-${number}`, { endpoints: [endpoint(number)] }));
        await subscriber.sees((listing) => listing.length === number);
      }
      expect(subscriber.listings).toHaveLength(4);
      // All requests use one connection.
      expect(fixture.proxy.accepted).toBe(1);
    });

    it("is replaced if it receives no more data, and the listing stays", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)] }));
      const subscriber = await fixture.follow({ inactivityMs: 1_000, timeoutMs: 1_000 });
      await subscriber.lists("10.1.0.1");
      fixture.proxy.hold();
      expect((await subscriber.fails()).code).toBe("TIMED_OUT");
      await fixture.create(SLICES, slice("orders", "two", { endpoints: [endpoint(2)] }));
      fixture.proxy.reset();
      fixture.proxy.pass();
      await subscriber.lists("10.1.0.1", "10.1.0.2");
      expect(subscriber.listings.map((listing) => listing.length)).toEqual([1, 2]);
    });
  });

  describe("credentials", { concurrent: true }, () => {
    it("cause an error that names their source if the server does not know them", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      const kubeconfig = await fixture.kubeconfig({ token: "sesame" });
      const { code, retryable, message } = await failureOf(fixture.lookup({ kubeconfig }));
      expect([code, retryable]).toEqual(["UNAUTHENTICATED", false]);
      expect(message).toContain(kubeconfig);
      expect(message).not.toContain("sesame");
    });

    it.for([
      [
        "list",
        [],
        /this account to list endpointslices.*\{apiGroups: \["discovery.k8s.io"\], resources: \["endpointslices"\], verbs: \["list", "watch"\]\}/,
      ],
      ["watch", ["list"], /this account to watch endpointslices.*verbs: \["list", "watch"\]/],
    ] as const)(
      "cause an error with the missing rule without the permission to %s",
      async ([, verbs, said], { onTestFinished }) => {
        const fixture = await RegistryFixture.begin(await start(), onTestFinished);
        const account = await fixture.server.account(fixture.namespace);
        await account.grant("endpointslices", verbs);
        const kubeconfig = await fixture.kubeconfig({ token: account.token });
        const subscriber = await fixture.follow({ kubeconfig });
        const { code, retryable, message } = await subscriber.fails();
        expect([code, retryable]).toEqual(["FORBIDDEN", false]);
        expect(message).toMatch(said);
        expect(message).not.toContain(account.token);
      },
    );

    it("keep the last listing while a permission is missing", async ({ onTestFinished }) => {
      const fixture = await RegistryFixture.begin(await start(), onTestFinished);
      const account = await fixture.server.account(fixture.namespace);
      await account.grant("endpointslices", ["list", "watch"]);
      await fixture.create(SLICES, slice("orders", "one", { endpoints: [endpoint(1)] }));
      const kubeconfig = await fixture.kubeconfig({ token: account.token });
      const subscriber = await fixture.follow({ kubeconfig, watchMs: 1_000 });
      await subscriber.lists("10.1.0.1");

      await account.grant("endpointslices", []);
      expect((await subscriber.fails()).code).toBe("FORBIDDEN");
      await fixture.create(SLICES, slice("orders", "two", { endpoints: [endpoint(2)] }));
      expect(subscriber.hosts).toEqual(["10.1.0.1"]);
      await account.grant("endpointslices", ["list", "watch"]);
      await subscriber.lists("10.1.0.1", "10.1.0.2");
    });
  });
}
