/** Measures the requests a second of `fetch` through `undiciInterceptor`, against `fetch` of a fixed address. */
import { inMemoryDiscovery, systemRandom } from "@rollcall/core";
import { shuffled } from "@rollcall/core/adapter";
import { balancer, undiciInterceptor } from "@rollcall/core/traffic";
import { Agent, type Dispatcher, setGlobalDispatcher } from "undici";
import type * as Servers from "./interceptor/servers.ts";
import { benchmark } from "./lib/benchmark.ts";
import { number } from "./lib/options.ts";
import { Processes } from "./lib/processes.ts";
import { median } from "./lib/statistics.ts";
import { verdicts } from "./lib/verdicts.ts";

const OPTIONS = { rounds: number("comparisons", { usual: 41, quick: 3 }) };
const [REQUESTS, IN_FLIGHT, WARM_ROUNDS] = [1_000, 16, 10];
let users = 0;

async function requestsPerSecond(dispatcher: Dispatcher, originOf: () => string): Promise<number> {
  setGlobalDispatcher(dispatcher);
  const startedAt = performance.now();
  let left = REQUESTS;
  const caller = async () => {
    while (left-- > 0) {
      const response = await fetch(`${originOf()}/orders/42`, { headers: { "x-user": `user-${users++}` } });
      if ((await response.text()) !== "ok") throw new Error(`The response has the status ${response.status}.`);
    }
  };
  await Promise.all(Array.from({ length: IN_FLIGHT }, caller));
  return (1_000 * REQUESTS) / (performance.now() - startedAt);
}

await benchmark(OPTIONS, async ({ rounds }) => {
  await using processes = new Processes();
  const servers = processes.fork<typeof Servers>(new URL("interceptor/servers.ts", import.meta.url));
  for (const size of [3, 1_000]) {
    const addresses = await servers.call.listen(size);
    using orders = balancer(inMemoryDiscovery(addresses));
    const [plain, agent] = [new Agent(), new Agent({ connect: { timeout: 1_000 } })];
    const key = ({ headers }: { headers: Pick<Headers, "get"> }) => headers.get("x-user");
    let turn = 0;
    const subjects: Record<string, [Dispatcher, () => string]> = {
      "a fixed address": [plain, () => `http://${addresses[0]}`],
      "all addresses in turn": [agent, () => `http://${addresses[turn++ % size]}`],
      "all addresses at random": [agent, () => `http://${addresses[Math.floor(size * systemRandom())]}`],
      "the name": [plain.compose(undiciInterceptor({ orders }, { agent })), () => "http://orders"],
      "the name and a key": [plain.compose(undiciInterceptor({ orders }, { agent, key })), () => "http://orders"],
    };
    const rates = Object.entries(subjects).map(([name, subject]) => ({ name, subject, each: [] as number[] }));
    for (let round = -WARM_ROUNDS; round < rounds; round++) {
      // In a fixed order, one subject would always collect the garbage of another.
      for (const { each, subject } of shuffled(rates, systemRandom)) {
        const rate = await requestsPerSecond(...subject);
        if (round >= 0) each.push(rate);
      }
    }
    const fixed = rates[0]?.each ?? [];
    verdicts.report(`${size} instances, fetch of a fixed address`, median(fixed), " requests/s");
    for (const { each, name } of rates.slice(1)) {
      const [what, ratio] = [`${size} instances, ${name}`, median(each.map((rate, at) => rate / Number(fixed[at])))];
      if (name.startsWith("the name")) verdicts.atLeast(what, ratio, 0.9, "×");
      else verdicts.report(what, ratio, "×");
    }
    await Promise.all([plain.close(), agent.close()]);
  }
});
