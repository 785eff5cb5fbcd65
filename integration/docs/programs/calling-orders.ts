/** `calling-orders.ts SETUP`: calls the client of the guide on a service without a cluster all the time. */
import { setTimeout as pause } from "node:timers/promises";
import { readSetup, serve } from "../../harness/processes/parent.ts";

export type CallingHandlers = typeof handlers;

const CALLERS = 4;

const { getOrder, orders } = await import(readSetup<{ module: string }>().module);
let tally = { calls: 0, failures: [] as string[] };
let isCalling = true;

const callers = Array.from({ length: CALLERS }, async () => {
  for (; isCalling; await pause(5)) {
    await getOrder(42).catch((error: Error) => tally.failures.push(`${error} ${error.cause ?? ""}`));
    tally.calls++;
  }
});

const handlers = {
  calls: () => tally.calls,
  /** The addresses of the ready instances. */
  listed: (): string[] => orders.explain().map(({ address }: { address: string }) => address),
  /** Returns the counts, and begins anew. */
  take() {
    const taken = tally;
    tally = { calls: 0, failures: [] };
    return taken;
  },
  async stop(): Promise<void> {
    isCalling = false;
    await Promise.all(callers);
    orders[Symbol.dispose]();
  },
};
serve(handlers);
