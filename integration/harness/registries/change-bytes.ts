import type { Announcer } from "@rollcall/core";
import type { Cleanup } from "../cleanup.ts";
import { FaultyProxy } from "../faulty-proxy.ts";
import type { Registry, RegistryServer } from "./registry.ts";

/** The median of so many changes counts, because the first lookups and a poll can fall among them. */
const CHANGES = 9;

/** The bytes that a subscriber and an announcer read together if one of `count` instances changes its readiness. */
export async function bytesOfOneChange(
  registry: Registry,
  server: RegistryServer,
  count: number,
  onEnd: Cleanup,
): Promise<number> {
  const service = `among-${count}`;
  const others = Array.from({ length: count - 1 }, (_, at) => ({
    host: `10.1.${at >> 8}.${at & 255}`,
    port: 7337,
    id: `node-${at}`,
  }));
  await server.put(service, others);
  const proxy = await FaultyProxy.start(server.port, onEnd);
  await using discovery = registry.create({ ...server.options(service, { port: proxy.port }), ttlMs: 600_000 });
  const announcement = await (discovery as Announcer).announce({ host: "10.9.9.9", port: 7337, id: "own" });
  const listings = discovery.subscribe()[Symbol.asyncIterator]();
  await listings.next();
  const bytes: number[] = [];
  for (let change = 0; change < CHANGES; change++) {
    const before = proxy.bytesBack;
    const [{ value }] = await Promise.all([listings.next(), announcement.setReady?.(change % 2 === 1)]);
    if (value.length !== count) throw new Error(`${registry.name} lists ${value.length} of ${count} instances.`);
    bytes.push(proxy.bytesBack - before);
  }
  return bytes.sort((a, b) => a - b)[CHANGES >> 1] as number;
}
