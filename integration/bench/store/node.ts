/** One candidate and its callers, in a child process. */
import { ownProcessorUs } from "../lib/clock.ts";
import { groupedStatements, singleStatements } from "./by-hand.ts";
import { readsOfEntities, writesOfEntities } from "./documents.ts";
import { type Call, KEYS } from "./workload.ts";

export interface Loaded {
  /** Calls a second. */
  readonly rate: number;
  /** Processor time of this process for each call. */
  readonly processorUs: number;
}

const CANDIDATES = {
  "a statement for each write": (url) => singleStatements(url, true),
  "the same, not prepared": (url) => singleStatements(url, false),
  "grouped statements": groupedStatements,
  "writes of entities": writesOfEntities,
  "the same, with pool": (url) => writesOfEntities(url, "pool"),
  "a field, without a store": (url) => readsOfEntities(url, "plain"),
  "a field, with a store": (url) => readsOfEntities(url, "field"),
  "storage.get": (url) => readsOfEntities(url, "storage"),
} satisfies Record<string, (url: string) => Promise<Call>>;

export type CandidateName = keyof typeof CANDIDATES;

let call: Call;
let made = 0;

export async function start(name: CandidateName, url: string): Promise<void> {
  call = await CANDIDATES[name](url);
}

export async function load(callers: number, ms: number): Promise<Loaded> {
  const [first, begun, before] = [made, performance.now(), ownProcessorUs()];
  const caller = async () => {
    // The step is a prime, so all keys take turns, and neighbouring rows are not written together.
    while (performance.now() < begun + ms) {
      for (let turn = 0; turn < 4; turn++) await call(KEYS[(++made * 7_919) % KEYS.length] as string, made);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  const usedUs = ownProcessorUs() - before;
  const rate = ((made - first) / (performance.now() - begun)) * 1_000;
  return { rate, processorUs: usedUs / (made - first) };
}
