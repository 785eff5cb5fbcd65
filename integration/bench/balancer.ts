/** Measures what `balancer` adds to a call, against `fetch` of a known address on loopback. */
import { once } from "node:events";
import { createServer } from "node:http";
import type { AddressInfo } from "node:net";
import { inMemoryDiscovery } from "@rollcall/core";
import { balancer } from "@rollcall/core/traffic";
import { benchmark } from "./lib/benchmark.ts";
import { number } from "./lib/options.ts";
import { median } from "./lib/statistics.ts";
import { verdicts } from "./lib/verdicts.ts";

const OPTIONS = { rounds: number("comparisons", { usual: 21, quick: 5 }) };
const CALLS = 500;

async function microseconds(call: () => Promise<unknown>): Promise<number> {
  const startedAt = performance.now();
  for (let made = 0; made < CALLS; made++) await call();
  return (1_000 * (performance.now() - startedAt)) / CALLS;
}

await benchmark(OPTIONS, async ({ rounds }) => {
  const server = createServer((_, response) => response.end("ok")).listen(0, "127.0.0.1");
  await once(server, "listening");
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}/`;
  const request = async () => await (await fetch(url)).text();
  for (const size of [3, 1_000, 100_000]) {
    const instances = Array.from({ length: size }, (_, at) => {
      return { host: `server-${at}`, port: 80, metadata: { weight: String(1 + (at % 3)) } };
    });
    using orders = balancer(inMemoryDiscovery(instances));
    const [alone, floors] = [[], []] as [number[], number[]];
    for (let round = 0; round < rounds; round++) {
      alone.push(await microseconds(() => orders.call(({ address }) => address)));
      floors.push(await microseconds(request));
    }
    verdicts.report(`${size} instances, the balancer alone`, median(alone), " µs");
    verdicts.atMost(`${size} instances, as a share of a fetch`, median(alone) / median(floors), 0.1, "×");
  }
});
