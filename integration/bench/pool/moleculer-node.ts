/** A worker or the caller with Moleculer, in a child process: TCP transporter, and its default, round robin. */
import { setTimeout as sleep } from "node:timers/promises";
import { ServiceBroker } from "moleculer";
import type { Call, Order } from "../calls/candidate.ts";
import { makeCalls } from "../calls/load.ts";
import { timeCalls, work } from "./work.ts";

export { setWorkMs } from "./work.ts";

let broker: ServiceBroker;
/** Slow calls wait for each other, as in the mailbox of an actor. */
let last: Promise<number> | undefined;

const call: Call = (order) => broker.call<number, Order>("orders.place", order);

export async function start(nodeID: string, urls: string[], isWorker: boolean): Promise<void> {
  const options = { udpDiscovery: false, urls: urls.join(",") };
  broker = new ServiceBroker({ nodeID, logger: false, transporter: { type: "TCP", options } });
  if (isWorker) broker.createService({ name: "orders", actions: { place } });
  await broker.start();
}

/** Resolves when this node lists so many workers. */
export async function listed(count: number): Promise<void> {
  const workers = () => broker.registry.getServiceList({}).filter(({ name }) => name === "orders");
  while (workers().length < count) await sleep(50);
}

export function load(inFlight: number, ms: number) {
  return makeCalls(call, { inFlight, ms });
}

export function time(inFlight: number, ms: number) {
  return timeCalls(call, inFlight, ms);
}

function place({ params }: { params: Order }): number | Promise<number> {
  const result = last === undefined ? work(params) : last.then(() => work(params));
  if (typeof result !== "number") last = result;
  return result;
}
