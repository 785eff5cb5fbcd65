/** `calling-orders.ts SETUP`: calls a service all the time, with each client of the guide on a service without a cluster. */
import { setTimeout as pause } from "node:timers/promises";
import proxy from "@fastify/http-proxy";
import axios from "axios";
import fastify from "fastify";
import { readSetup, serve } from "../../harness/processes/parent.ts";

export type CallingHandlers = typeof handlers;

const CALLERS = 4;

const setup = readSetup<Record<"services" | "request" | "other", string>>();
const [named, other] = [await import(setup.services), await import(setup.other)];
const { getOrder } = await import(setup.request);
const { dispatcher } = named;
const gateway = fastify().register(proxy, { upstream: "http://orders", undici: dispatcher, retryMethods: [] });
const gatewayUrl = await gateway.listen({ host: "127.0.0.1", port: 0 });

async function read(responding: Promise<Response>): Promise<void> {
  const response = await responding;
  const body = await response.text();
  if (!response.ok) throw new Error(`${response.status} ${body}`);
}

const CLIENTS = {
  fetch: () => getOrder(42, dispatcher),
  axios: () => axios.get("http://orders/orders/42", { adapter: "fetch", fetchOptions: { dispatcher }, timeout: 5_000 }),
  gateway: () => read(fetch(`${gatewayUrl}/orders/42`, { signal: AbortSignal.timeout(5_000) })),
  call: () => other.getOrder(42),
};
const tallies = Object.entries(CLIENTS).map(([name, call]) => ({ name, call, calls: 0, failures: [] as string[] }));
let isCalling = true;

const callers = tallies.flatMap((tally) =>
  Array.from({ length: CALLERS }, async () => {
    for (; isCalling; await pause(20)) {
      await tally.call().catch((error: Error) => tally.failures.push(`${error} ${error.cause ?? ""}`));
      tally.calls++;
    }
  }),
);

const handlers = {
  /** Of the client that has made the fewest. */
  calls: () => Math.min(...tallies.map(({ calls }) => calls)),
  /** For each balancer, the addresses of the ready instances. */
  listed: (): string[][] =>
    [named, other].map(({ orders }) =>
      orders
        .explain()
        .map(({ address }: { address: string }) => address)
        .sort(),
    ),
  /** Returns the counts, and begins anew. */
  take() {
    const taken = tallies.map(({ name, calls, failures }) => ({ name, calls, failures }));
    for (const tally of tallies) Object.assign(tally, { calls: 0, failures: [] });
    return taken;
  },
  async stop(): Promise<void> {
    isCalling = false;
    await Promise.all(callers);
    for (const { orders } of [named, other]) orders[Symbol.dispose]();
  },
};
serve(handlers);
