import { fork } from "node:child_process";
import { once } from "node:events";
import { type ConformanceHarness, discoveryConformance, faultProxy, urlConformance } from "@rollcall/conformance";
import { formatEndpoint, type ServiceInstance } from "@rollcall/core";
import { afterAll, describe, it } from "vitest";
import { myRegistryAdapter, myRegistryDiscovery } from "../src/index.js";

const start = (port: number) => fork(new URL("registry.js", import.meta.url), [String(port)], { execArgv: [] });
let registry = start(0);
const [port] = (await once(registry, "message")) as [number];

/** Restarts the registry, which keeps its records only in memory. */
async function wipe() {
  registry.kill();
  await once(registry, "exit");
  registry = start(port);
  await once(registry, "message");
}

let services = 0;

/** Tells the suite how to change the registry without the plugin. */
const harness: ConformanceHarness = {
  name: "my-registry",
  quietMs: 300, // two lookups and two renewals, see pollMs below
  has: ["idle", "options", "readiness", "replacement", "losses"],
  without: {
    order: "the registry lists records in the order of their registration",
    quietWatch: "the plugin only polls", // remove this line when the plugin gets `changes` or `subscribe`
    // lookup-only: announce: "the registry is written by other programs",
    // lookup-only: listsItself: "the plugin does not announce",
    // lookup-only: forget: "the plugin does not announce",
    // lookup-only: expiry: "the plugin does not announce",
  },
  async open() {
    // Leave it to `add` to create the service, so that the suite also sees a service that does not exist yet.
    const service = `orders-${++services}`;
    const write = async (method: string, key: string, record?: object, ofService = service) => {
      const body = record && JSON.stringify(record);
      const path = `/services/${encodeURIComponent(ofService)}/${key}`;
      const { ok } = await fetch(`http://127.0.0.1:${port}${path}`, { method, body });
      if (!ok) throw new Error(`The registry refuses to ${method} ${key}.`);
    };
    const remove = (instance: ServiceInstance) => write("DELETE", formatEndpoint(instance));
    // The suite makes the door refuse and stall connections, to see what the plugin does then.
    const door = await faultProxy({ port });
    const options = { url: `http://127.0.0.1:${door.port}`, service, pollMs: 100, timeoutMs: 1_000 };
    return {
      door,
      create: (pass) => myRegistryDiscovery(pass(options)),
      // Frequent polls would hide what a watch misses.
      createWithoutPolling: (pass) => myRegistryDiscovery(pass({ ...options, pollMs: 30_000 })),
      createUnknown: (pass) => myRegistryDiscovery(pass({ ...options, service: `${service}-unknown` })),
      createWithPassword: (pass, token) => myRegistryDiscovery(pass({ ...options, token })),
      add: (instance) => write("PUT", formatEndpoint(instance), instance),
      addToOtherService: (instance, rename) => write("PUT", formatEndpoint(instance), instance, rename(service)),
      remove,
      forget: remove,
      wipe,
      addDuplicate: (instance) => write("PUT", "duplicate", { ...instance, id: "duplicate" }),
      addMalformed: () => write("PUT", "malformed", { host: 7 }),
    };
  },
  dispose: () => void registry.kill(),
};

discoveryConformance({ describe, it, afterAll }, harness);
urlConformance({ describe, it, afterAll }, myRegistryAdapter);
