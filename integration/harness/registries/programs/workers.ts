/** `workers.ts SETUP`: the primary of `node:cluster`. Its workers announce servers that share one port. */
import cluster, { type Worker } from "node:cluster";
import { once } from "node:events";
import { createServer } from "node:http";
import { announceServer } from "@rollcall/core/traffic";

export interface WorkersSetup {
  readonly module: string;
  readonly factory: string;
  readonly options: object;
  readonly port: number;
}

export type WorkersHandlers = typeof handlers;
type Order = "pause" | "resume" | "stop";

const workerOf = (number: number) => cluster.workers?.[number] as Worker;
const handlers = {
  /** Resolves with the number of the worker, once that is announced. */
  async start(): Promise<number> {
    const worker = cluster.fork({ WORKERS_SETUP: JSON.stringify(setup) });
    await once(worker, "message");
    return worker.id;
  },
  async tell(number: number, order: Order): Promise<void> {
    workerOf(number).send(order);
    await once(workerOf(number), "message");
  },
  async crash(number: number): Promise<void> {
    workerOf(number).process.kill("SIGKILL");
    await once(workerOf(number), "exit");
  },
};

// A worker has the channel of its primary, and must not take it for that of the test.
const parent = cluster.isPrimary ? await import("../../processes/parent.ts") : undefined;
const setup: WorkersSetup = parent?.readSetup() ?? JSON.parse(String(process.env.WORKERS_SETUP));
if (parent) parent.serve(handlers);
else {
  const discovery = (await import(setup.module))[setup.factory](setup.options);
  const server = createServer((_, response) => response.end()).listen(setup.port, "127.0.0.1");
  const announced = await announceServer(server, discovery, { drainMs: 100 });
  process.on("message", async (order: Order) => {
    await (order === "stop" ? announced.stop() : announced.setReady(order === "resume"));
    process.send?.("done");
  });
  process.send?.("done");
}
