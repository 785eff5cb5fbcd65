import { type ChildProcess, fork } from "node:child_process";
import { once } from "node:events";
import { fileURLToPath } from "node:url";
import { defineDiscovery, formatEndpoint } from "@rollcall/core";
import { type ConformanceHarness, faultProxy } from "../../src/index.js";
import { SmallAdapter, type SmallOptions } from "./adapter.ts";
import { PASSWORD } from "./protocol.ts";

/** Starts the small registry. The process ends with this one. */
export async function startServer(): Promise<{ readonly port: number; readonly process: ChildProcess }> {
  const child = fork(fileURLToPath(new URL("./server.ts", import.meta.url)), { execArgv: [] });
  const [port] = await once(child, "message");
  return { port: port as number, process: child };
}

let spaces = 0;

/** A harness with all capabilities that the small registry allows. */
export function smallHarness(
  port: number,
  make: (options: SmallOptions) => SmallAdapter = (options) => new SmallAdapter(options),
): ConformanceHarness {
  return {
    name: "small registry",
    has: ["idle"],
    settleMs: 30_000,
    quietMs: 300, // three renewals
    releaseMs: 2_500,
    lookupTimeoutMs: 3_000,
    without: { order: "records are listed in the order of their registration" },
    async open() {
      const space = String(++spaces);
      const access = { port, password: PASSWORD, space, service: "orders" };
      const door = await faultProxy({ port });
      const registry = new SmallAdapter(access);
      const put = (key: string, value: unknown) => registry.send({ op: "put", key, value }).then(() => {});
      const create = (options: SmallOptions) => defineDiscovery(make(options));
      const options = { ...access, port: door.port };
      return {
        create: (pass) => create(pass({ ...options, timeoutMs: 3_000, ttlMs: 5_000, renewMs: 100 })),
        createUnknown: (pass) => create(pass({ ...options, service: "unknown" })),
        add: (instance) => put(formatEndpoint(instance), instance),
        addToOtherService: async (instance, rename) => {
          const service = rename(access.service);
          const value = { ...instance, service };
          await new SmallAdapter({ ...access, service }).send({ op: "put", key: formatEndpoint(instance), value });
        },
        remove: (instance) => registry.unregister(instance),
        forget: (instance) => registry.unregister(instance),
        async wipe() {
          await registry.send({ op: "wipe" });
          door.cut();
        },
        addMalformed: () => put("malformed", { host: 7 }),
        addDuplicate: (instance) => put("duplicate", { ...instance, id: "duplicate" }),
        createWithPassword: (pass, password) => create(pass({ ...options, password })),
        door,
      };
    },
  };
}
