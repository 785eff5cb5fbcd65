import type { Shard, ShardGroup } from "../../../sharding/index.js";
import type { MissingWorker, WorkersExplanation } from "../../extensions/explanations.js";
import { keyOf, nameOf, SHARDS } from "../shards/entity-name.js";
import type { CrashCounts } from "./crash-counts.js";
import { DesiredSet } from "./desired-set.js";
import { FiniteRuns } from "./finite-runs.js";
import { StartQueue } from "./start-queue.js";
import { SupervisedWorker, type Supervision } from "./supervised-worker.js";
import { WorkerKeys } from "./worker-keys.js";
import type { WorkerCensus, WorkerPlan } from "./worker-plan.js";

/** Number of workers that `explain()` names. */
const NAMED = 5;
/** Failures beyond this number in this time are counted, and not logged one by one. */
const LOGGED = { failures: 20, inMs: 10_000 };

export interface WorkerLimits {
  readonly count: number | undefined;
  readonly finishes?: boolean | undefined;
  readonly startsPerSecond: number;
  readonly minBackoffMs: number;
  readonly maxBackoffMs: number;
}

interface OwnedShard {
  /** Undefined with a fixed count. */
  readonly desiredSet: DesiredSet | undefined;
  readonly workers: Map<string, SupervisedWorker>;
  /** What the workers were last compared with. */
  mayStart: boolean;
  weight: number;
}

/** Keeps the wanted workers of one type running in the shards that this node owns. */
export class Supervisor implements Supervision, WorkerCensus {
  readonly group: ShardGroup;
  readonly queue: StartQueue<SupervisedWorker>;
  readonly minBackoffMs: number;
  readonly crashes: CrashCounts;
  readonly maxBackoffMs: number;
  readonly count: number | undefined;
  readonly finiteRuns: FiniteRuns;
  readonly #plan: WorkerPlan;
  readonly #shards = new Map<number, OwnedShard>();
  /** By shard, the number of workers that should run here, whether or not this node owns the shard yet. */
  readonly #due = new Array<number>(SHARDS).fill(0);
  #wanted = 0;
  #running = 0;
  #failures = 0;
  #shortSince: number | undefined;
  #unlogged: number | undefined;

  constructor(
    group: ShardGroup,
    plan: WorkerPlan,
    crashes: CrashCounts,
    { count, finishes, maxBackoffMs, minBackoffMs, startsPerSecond }: WorkerLimits,
  ) {
    this.group = group;
    this.#plan = plan;
    this.crashes = crashes;
    this.count = count;
    this.finiteRuns = new FiniteRuns(group.services, group.type.name, finishes);
    this.queue = new StartQueue(group, startsPerSecond, (worker) => worker.start());
    this.minBackoffMs = minBackoffMs;
    this.maxBackoffMs = maxBackoffMs;
    plan.census = this;
  }

  /** Must be called when a shard may have opened or closed, or the plan has changed. */
  settled(number: number): void {
    const mayHaveWorkers = this.count === undefined || this.#plan.has(number);
    const begins = mayHaveWorkers && this.group.shards[number]?.isOpen === true;
    const shard = (begins ? this.group.shardAt(number) : this.group.shards[number]) as Shard;
    const owned = begins ? this.#own(shard) : this.#shards.get(number);
    if (owned !== undefined && !shard.runs) {
      this.#shards.delete(number);
      owned.desiredSet?.end();
      for (const worker of owned.workers.values()) worker.end();
      this.#plan.review();
    } else if (owned !== undefined) {
      if (owned.mayStart !== this.mayStartIn(shard) || owned.weight !== this.#plan.weightOf(number))
        this.#compare(shard);
    }
    this.#recount(number);
  }

  owns(number: number): boolean {
    return this.#shards.has(number);
  }

  /** See `ShardWorkers.willFinish`. */
  willFinish(name: string | undefined): boolean {
    if (name === undefined) return this.finiteRuns.willFinish(0);
    const worker = this.#workerOf(name);
    return worker !== undefined && this.finiteRuns.willFinish(this.group.services.node.clock.now() - worker.since);
  }

  sizeOf(number: number): number | undefined {
    return this.#shards.get(number)?.desiredSet?.names?.size;
  }

  desiredSetOf({ number }: Shard): DesiredSet | undefined {
    return this.#shards.get(number)?.desiredSet;
  }

  /** Whether workers may start in a shard. They wait for the plan, which may assign the shard to another node. */
  mayStartIn({ isOpen, move, number }: Shard): boolean {
    const { services, tasks } = this.group;
    const stays = move.delay === undefined ? !tasks.holdsWorkers : move.delay === "blocked";
    return isOpen && stays && move.owner === services.node.self.id && this.#plan.has(number);
  }

  /** Returns the object that serves requests for the keys of a shard. @param shardName the name that callers use */
  keysOf(shard: Shard, shardName: string): WorkerKeys {
    return new WorkerKeys({ shard, shardName, wanted: this.#own(shard).desiredSet ?? this.#numbered(shard.number) });
  }

  readonly repaired = (name: string): void => {
    this.#workerOf(name)?.repaired();
  };

  counted(change: number): void {
    this.#running += change;
    if (this.#running >= this.#wanted) this.#shortSince = undefined;
    else this.#shortSince ??= this.group.services.node.clock.now();
  }

  failed({ failures, name }: SupervisedWorker, err: unknown, againInMs: number): void {
    const { services, type } = this.group;
    const { logger } = services.node;
    this.#failures++;
    if (this.#unlogged === undefined) {
      this.group.later(LOGGED.inMs, () => {
        const more = this.#unlogged ?? 0;
        if (more > 0) logger.error({ type: type.name, more }, "more workers failed than were logged");
        this.#unlogged = undefined;
      });
    }
    this.#unlogged = (this.#unlogged ?? -LOGGED.failures) + 1;
    if (this.#unlogged > 0) return;
    logger.error({ ...type.about(name), failures, againInMs, err }, "a worker failed, and is started again later");
  }

  passOn({ number }: Shard, failures: number): boolean {
    const workers = [...(this.#shards.get(number)?.workers.values() ?? [])];
    return workers.every((worker) => worker.keepsFailing) && this.#plan.passOn(number, failures);
  }

  explain(): WorkersExplanation {
    const { services, actorFailures, type } = this.group;
    const now = services.node.clock.now();
    const shards = [...this.#shards.values()];
    const stopped = shards.flatMap(({ workers }) => [...workers.values()].filter(({ state }) => state !== "running"));
    stopped.sort((one, other) => other.failures - one.failures || one.since - other.since);
    const missing = stopped.slice(0, NAMED).map(({ failures, name, since, state }) => {
      const error = failures > 0 ? actorFailures.lastErrorOf(name)?.message : undefined;
      const waitsFor = state as MissingWorker["waitsFor"];
      return {
        key: keyOf(type.name, name),
        waitsFor,
        forMs: Math.round(now - since),
        failures,
        ...(error && { error }),
      };
    });
    const problem = shards.find(({ desiredSet }) => desiredSet?.problem !== undefined)?.desiredSet?.problem;
    return {
      wanted: this.#wanted,
      running: this.#running,
      failing: stopped.filter(({ failures }) => failures > 0).length,
      failures: this.#failures,
      shortForMs: Math.round(now - (this.#shortSince ?? now)),
      missing,
      ...(problem && { problem }),
    };
  }

  #workerOf(name: string): SupervisedWorker | undefined {
    return this.#shards.get(this.group.type.shardOf(name))?.workers.get(name);
  }

  #own(shard: Shard): OwnedShard {
    let owned = this.#shards.get(shard.number);
    if (owned !== undefined) return owned;
    const loaded = () => {
      if (this.#shards.get(shard.number) !== owned) return;
      this.#compare(shard);
      this.#recount(shard.number);
      this.#plan.review();
    };
    const desiredSet = this.count === undefined ? new DesiredSet(this.group, shard.number, loaded) : undefined;
    owned = { desiredSet, workers: new Map(), mayStart: false, weight: 0 };
    this.#shards.set(shard.number, owned);
    desiredSet?.load();
    return owned;
  }

  #numbered(number: number): ReadonlySet<string> {
    const length = this.#plan.weightOf(number);
    return new Set(Array.from({ length }, (_, at) => nameOf(this.group.type.name, String(number + at * SHARDS))));
  }

  /** Ends the workers of a shard that are no longer wanted, and adds the missing workers. */
  #compare(shard: Shard): void {
    const owned = this.#shards.get(shard.number) as OwnedShard;
    const { desiredSet, workers } = owned;
    owned.mayStart = this.mayStartIn(shard);
    owned.weight = this.#plan.weightOf(shard.number);
    const wanted = desiredSet === undefined ? this.#numbered(shard.number) : desiredSet.names;
    for (const [name, worker] of workers) {
      if (wanted?.has(name)) continue;
      workers.delete(name);
      this.crashes.forget(name);
      worker.end();
    }
    for (const name of wanted ?? []) {
      if (!workers.has(name))
        workers.set(name, new SupervisedWorker(this, shard, name, this.#plan.failuresOf(shard.number)));
      if (owned.mayStart) workers.get(name)?.resume();
    }
  }

  #recount(number: number): void {
    const owned = this.#shards.get(number);
    const isKnown = owned !== undefined && (owned.desiredSet === undefined || owned.desiredSet.names !== undefined);
    const isComing = this.group.shards[number]?.move.owner === this.group.services.node.self.id;
    const due = isKnown ? owned.workers.size : isComing ? this.#plan.weightOf(number) : 0;
    this.#wanted += due - (this.#due[number] as number);
    this.#due[number] = due;
    this.counted(0);
  }
}
