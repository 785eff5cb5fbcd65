import { fork } from "node:child_process";
import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { ClusterSystem } from "@rollcall/cluster";
import { CONFORMANCE_GROUPS, type ConformanceIt, discoveryConformance, faultProxy } from "@rollcall/conformance";
import { formatEndpoint, type ServiceInstance } from "@rollcall/core";
import { afterAll, describe, expect, it } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";

const examples = examplesIn(readFileSync(join(REPOSITORY, "docs/discovery/write-your-own.md"), "utf8"));

/** Imports a factory of the page. */
async function factory(name: string, edit: (code: string) => string) {
  const example = examples.find(({ code }) => code.includes(`export function ${name}`));
  if (example === undefined) throw new Error(`The page has no ${name}.`);
  const folder = join(REPOSITORY, "integration/.cache/guide");
  mkdirSync(folder, { recursive: true });
  writeFileSync(join(folder, `${name}.ts`), edit(example.code));
  return await import(join(folder, `${name}.ts`));
}

const { announcingDiscovery } = await factory("announcingDiscovery", (code) => code.replace("5_000", "200"));
const registry = fork(join(REPOSITORY, "packages/create-discovery/template/test/registry.js"), { execArgv: [] });
const [port] = (await once(registry, "message")) as [number];
const groups = CONFORMANCE_GROUPS.filter(({ name }) => name === "readiness" || name === "replacement");
const wanted = groups.flatMap(({ cases }) => cases.map(({ name }) => name));
const some: ConformanceIt = (name, body, timeoutMs) => wanted.includes(name) && it(name, body, timeoutMs);
let services = 0;

describe("the announcing plugin of the page about writing a discovery", () => {
  discoveryConformance(
    { describe: (_, body) => body(), it: some, afterAll },
    {
      name: "guide",
      has: ["readiness", "replacement"],
      quietMs: 500,
      settleMs: 30_000,
      async open() {
        const service = `orders-${++services}`;
        const door = await faultProxy({ port });
        const send = (method: string) => async (instance: ServiceInstance) => {
          await fetch(`http://127.0.0.1:${port}/${service}/${formatEndpoint(instance)}`, {
            method,
            body: JSON.stringify(instance),
          });
        };
        const create = () => announcingDiscovery(`http://127.0.0.1:${door.port}`, service);
        return { door, create, add: send("PUT"), remove: send("DELETE"), forget: send("DELETE") };
      },
      dispose: () => void registry.kill(),
    },
  );
});

it("100 systems leave no client of the page's plugin open, whether or not they share the discovery", async () => {
  const client = `export const clients = new Set();
    class RegistryClient {
      constructor() { clients.add(this); }
      async list() { if (!clients.has(this)) throw new Error("closed"); return []; }
      close() { clients.delete(this); }
    }`;
  const { clientDiscovery, clients } = await factory("clientDiscovery", (code) => `${code}\n${client}`);
  const shared = clientDiscovery("registry", "orders");
  for (let round = 0; round < 100; round++) {
    const system = await ClusterSystem.start("orders", (settings) => {
      settings.node.port = 0;
      settings.discovery = round % 2 === 0 ? shared : clientDiscovery("registry", "orders");
    });
    await expect.poll(() => clients.size, { interval: 1 }).toBe(1);
    await system.shutdown();
    await expect.poll(() => clients.size, { interval: 1 }).toBe(0);
  }
  expect(await shared.lookup()).toEqual([]);
});
