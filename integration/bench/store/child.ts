/** One candidate and its callers: `child.ts NAME URL`. Responds to each {@link Load} with {@link Loaded}. */
import { groupedStatements, singleStatements } from "./by-hand.ts";
import { readsOfEntities, writesOfEntities } from "./documents.ts";
import { type Call, KEYS } from "./workload.ts";

export interface Load {
  readonly kind: "load";
  readonly callers: number;
  readonly ms: number;
}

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
  "storage.get, without tenure": (url) => readsOfEntities(url, "storage"),
} satisfies Record<string, (url: string) => Promise<Call>>;

export type CandidateName = keyof typeof CANDIDATES;

const [name, url = ""] = process.argv.slice(2);
const started = CANDIDATES[name as CandidateName](url);
let made = 0;

process.on("disconnect", () => process.exit());
process.on("message", async ({ callers, ms }: Load) => {
  const call = await started;
  const [first, begun, before] = [made, performance.now(), process.cpuUsage()];
  const caller = async () => {
    // The step is a prime, so all keys take turns, and neighbouring rows are not written together.
    while (performance.now() < begun + ms) {
      for (let turn = 0; turn < 4; turn++) await call(KEYS[(++made * 7_919) % KEYS.length] as string, made);
    }
  };
  await Promise.all(Array.from({ length: callers }, caller));
  const { system, user } = process.cpuUsage(before);
  const rate = ((made - first) / (performance.now() - begun)) * 1_000;
  process.send?.({ rate, processorUs: (system + user) / (made - first) } satisfies Loaded);
});
