import type { Processes } from "../lib/processes.ts";

/** A process behind HTTP. */
export interface Service {
  readonly port: number;
  /** Stops it as a deploy does. */
  readonly stop?: () => Promise<void>;
}

export async function startRollcall(processes: Processes, url: string): Promise<Service> {
  const { call } = processes.fork<typeof import("../histories/node.ts")>(
    new URL("../histories/node.ts", import.meta.url),
  );
  return { port: await call.rollcall(url), stop: call.shutDown };
}

export async function startFloor(processes: Processes, url: string): Promise<Service> {
  const { call } = processes.fork<typeof import("./floor-node.ts")>(new URL("floor-node.ts", import.meta.url));
  return { port: await call.start(url) };
}
