import { fork } from "node:child_process";
import { once } from "node:events";
import { faultProxy, type LeaseHarness, leaseConformance } from "@rollcall/conformance";
import { afterAll, describe, it } from "vitest";
import { myRegistryLease } from "../src/index.js";

const registry = fork(new URL("registry.js", import.meta.url), { execArgv: [] });
const [port] = (await once(registry, "message")) as [number];

let services = 0;

const harness: LeaseHarness = {
  name: "my-registry",
  without: {
    restart: "the small registry keeps its records in memory",
    rights: "the small registry has only one token",
    handles: "fetch keeps its connections in a pool of the process",
  },
  open() {
    const service = `orders-${++services}`;
    return {
      async create(pass) {
        const door = await faultProxy({ port });
        return { door, lease: myRegistryLease(pass({ url: `http://127.0.0.1:${door.port}`, service, ttlMs: 6_000 })) };
      },
      async forget(key) {
        await fetch(`http://127.0.0.1:${port}/records/${service}/${encodeURIComponent(key)}`, { method: "DELETE" });
      },
    };
  },
  dispose: () => void registry.kill(),
};

leaseConformance({ describe, it, afterAll }, harness);
