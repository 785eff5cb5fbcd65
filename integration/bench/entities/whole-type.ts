import { mkdtempDisposable } from "node:fs/promises";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { DistributedActor } from "@rollcall/cluster/actors";
import { entities } from "@rollcall/entities";
import { sqliteBackend } from "@rollcall/sqlite";
import { startLoneNode } from "../lib/lone-node.ts";
import { medianProcessorMs } from "../lib/processor-time.ts";
import { verdicts } from "../lib/verdicts.ts";

const STOPPED = 50_000;

class Counter extends DistributedActor.with("add", "save") {
  add(): void {}

  save(): void {
    this.context.storage.set("count", 1);
  }
}

/** Measures what concerns all shards of a type at once. */
export async function measureWholeType(): Promise<void> {
  console.log("\nall shards of a type");
  verdicts.atMost("keys() of ten stored keys", await listingByLookup(), 5, " × has()");
  verdicts.atMost(`longest block while ${STOPPED} entities stop`, await blockByShutdown(), 0.25, " × the shutdown");
}

async function listingByLookup(): Promise<number> {
  await using folder = await mkdtempDisposable(join(tmpdir(), "rollcall-"));
  await using system = await startLoneNode((settings) => {
    settings.backend = sqliteBackend({ path: join(folder.path, "bench.db") });
  });
  const counters = entities(system).host("counter", { actor: Counter, store: true });
  for (let at = 0; at < 10; at++) await counters.get(`key-${at}`).save();
  const listingMs = await medianProcessorMs(21, () => Array.fromAsync(counters.keys()));
  return listingMs / (await medianProcessorMs(21, () => counters.has("absent")));
}

async function blockByShutdown(): Promise<number> {
  const system = await startLoneNode();
  const counters = entities(system).host("counter", Counter);
  for (let at = 0; at < STOPPED; at++) await counters.get(`key-${at}`).add();
  const used: number[] = [];
  const note = () => {
    const { system, user } = process.threadCpuUsage();
    used.push(system + user);
  };
  note();
  const timer = setInterval(note, 5);
  await system.shutdown();
  clearInterval(timer);
  note();
  const blocks = used.slice(1).map((total, at) => total - (used[at] as number));
  return Math.max(...blocks) / blocks.reduce((sum, block) => sum + block);
}
