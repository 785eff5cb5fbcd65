/** Two moleculer brokers that call each other over the TCP transporter with fixed addresses and default settings. */
import { ServiceBroker } from "moleculer";
import { freePort } from "../../../harness/ports.ts";
import { type Candidate, handle, type Order } from "../candidate.ts";

export const candidate: Candidate = {
  async serve() {
    const ports = [await freePort(), await freePort()];
    const urls = `tcp://127.0.0.1:${ports[0]}/server,tcp://127.0.0.1:${ports[1]}/client`;
    const broker = start("server", urls);
    broker.createService({
      name: "orders",
      actions: { place: (context: { params: Order }) => handle(context.params) },
    });
    await broker.start();
    return urls;
  },
  async connect(urls) {
    const broker = start("client", urls);
    await broker.start();
    await broker.waitForServices("orders", 30_000);
    return (order) => broker.call<number, Order>("orders.place", order);
  },
};

function start(nodeID: string, urls: string): ServiceBroker {
  const options = { udpDiscovery: false, urls };
  return new ServiceBroker({ nodeID, logger: false, transporter: { type: "TCP", options } });
}
