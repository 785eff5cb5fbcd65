import { startNats, startRedis } from "../lib/brokers.ts";
import { type Broker, type Processes, processorUs } from "../lib/processes.ts";
import { type CandidateName, FLOOR, OURS } from "./candidates.ts";
import type { Load, LoadResult } from "./load.ts";

const NODE = new URL("node.ts", import.meta.url);
const BROKERS: Partial<Record<CandidateName, (processes: Processes) => Promise<Broker>>> = {
  nats: startNats,
  "lock in Redis": startRedis,
};

/** The exports of the module that both processes run. */
interface Side<Asked> {
  serve(name: CandidateName, given: string): Promise<string>;
  connect(name: CandidateName, address: string): Promise<void>;
  load(asked: Asked): Promise<LoadResult>;
}

interface Measured extends LoadResult {
  /** Calls per second. */
  readonly rate: number;
  /** Processor time of all processes per call, in microseconds. */
  readonly processorUs: number;
}

/** Two processes of which one calls the other. */
export interface Pair<Asked = Load> {
  /** Of both processes, and of a broker between them. */
  readonly pids: readonly number[];
  measure(asked: Asked): Promise<Measured>;
}

export type Pairs = Readonly<Record<string, Pair>>;

export async function startPair<Asked = Load>(
  processes: Processes,
  name: CandidateName,
  module = NODE,
): Promise<Pair<Asked>> {
  const broker = await BROKERS[name]?.(processes);
  const server = processes.fork<Side<Asked>>(module, { label: `${name}, called` });
  const client = processes.fork<Side<Asked>>(module, { label: `${name}, caller` });
  await client.call.connect(name, await server.call.serve(name, broker?.address ?? ""));
  return {
    pids: [server.pid, client.pid, ...(broker ? [broker.pid] : [])],
    async measure(asked) {
      const before = await processorUs([server, client], broker);
      const result = await client.call.load(asked);
      const usedUs = (await processorUs([server, client], broker)) - before;
      return { ...result, rate: result.calls / (result.ms / 1_000), processorUs: usedUs / result.calls };
    },
  };
}

/** Starts the candidates that are available, and prints why the others are not. */
export async function startPairs(processes: Processes, names: readonly CandidateName[]): Promise<Pairs> {
  const pairs: Record<string, Pair> = {};
  for (const name of new Set(names)) {
    try {
      pairs[name] = await startPair(processes, name);
    } catch (error) {
      // Without the floor and Rollcall there is nothing to compare.
      if (name === FLOOR || name.startsWith(OURS)) throw error;
      console.log(`skipped ${name}: ${(error as Error).message}`);
    }
  }
  return pairs;
}
