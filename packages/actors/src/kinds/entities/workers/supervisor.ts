import type { Shard, ShardGroup } from "../../../sharding/index.js";
import type { MissingWorker, WorkersExplanation } from "../../extensions/explanations.js";
import { keyOf, nameOf, SHARDS } from "../shards/entity-name.js";
import type { CrashCounts } from "./crash-counts.js";
import { DesiredSet } from "./desired-set.js";
import { FiniteRuns } from "./finite-runs.js";
import { StartQueue } from "./start-queue.js";
import { SupervisedWorker, type Supervision } from "./supervised-worker.js";
import type { WantedKeys } from "./worker-keys.js";
import type { WorkerCensus, WorkerPlan } from "./worker-plan.js";

/** Number of workers that `explain()` names. */
const NAMED = 5;
/** Failures beyond this number in this time are counted, and not logged one by one. */
const LOGGED = { failures: 20, inMs: 10_000 };
/** Pause between two looks for keys that others have changed, as a restore does. In milliseconds. */
const COMPARE_MS = 60_000;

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

/**
 * Keeps the wanted workers of one type running in the shards that this node owns.
 *
 * A new owner has to load the stored keys of each of its shards, also if there are none, because only that load fences
 * the former owner. Of a shard without keys, it then keeps only the number, so that the shard stays blank.
 */
export class Supervisor implements Supervision, WantedKeys, WorkerCensus {
  readonly group: ShardGroup;
  readonly queue: StartQueue<SupervisedWorker>;
  readonly minBackoffMs: number;
  readonly crashes: CrashCounts;
  readonly maxBackoffMs: number;
  readonly count: number | undefined;
  readonly finiteRuns: FiniteRuns;
  readonly #plan: WorkerPlan;
  readonly #shards = new Map<number, OwnedShard>();
  /** The shards that this node owns, and has found without stored keys. They are not in `#shards`. */
  readonly #empty = new Set<number>();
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
    if (count === undefined) this.#compareLater();
  }

  /** Must be called when a shard may have opened or closed, or the plan has changed. */
  settled(number: number): void {
    const { isOpen, runs } = this.group.shards[number] as Shard;
    const mayHaveWorkers = this.count === undefined ? !this.#empty.has(number) : this.#plan.has(number);
    if (mayHaveWorkers && isOpen && !this.#shards.has(number)) this.#own(number).desiredSet?.load();
    const owned = this.#shards.get(number);
    if (!runs && (this.#shards.delete(number) || this.#empty.delete(number))) {
      owned?.desiredSet?.end();
      for (const worker of owned?.workers.values() ?? []) worker.end();
      this.#plan.review();
    } else if (owned !== undefined) {
      if (owned.mayStart !== this.#mayStartIn(number) || owned.weight !== this.#plan.weightOf(number))
        this.#compare(number);
    }
    this.#recount(number);
  }

  /** See `ShardWorkers.isInUse`. */
  isInUse(number: number): boolean {
    return (this.#shards.get(number)?.workers.size ?? 0) > 0;
  }

  /** See `ShardWorkers.willFinish`. */
  willFinish(name: string | undefined): boolean {
    if (name === undefined) return this.finiteRuns.willFinish(0);
    const worker = this.#workerOf(name);
    return worker !== undefined && this.finiteRuns.willFinish(this.group.services.node.clock.now() - worker.since);
  }

  sizeOf(number: number): number | undefined {
    return this.#empty.has(number) ? 0 : this.#shards.get(number)?.desiredSet?.names?.size;
  }

  desiredSetOf({ number }: Shard): DesiredSet | undefined {
    return this.#shards.get(number)?.desiredSet;
  }

  /** Whether workers may start in a shard. They wait for the plan, which may assign the shard to another node. */
  mayStartIn({ number }: Shard): boolean {
    return this.#mayStartIn(number);
  }

  async namesIn(number: number): Promise<ReadonlySet<string>> {
    if (this.count !== undefined) return this.#numbered(number);
    return this.#empty.has(number) ? new Set() : await this.#storedKeysOf(number).known();
  }

  async change(number: number, name: string, isWanted: boolean): Promise<boolean> {
    return await this.#storedKeysOf(number).change(name, isWanted);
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

  #mayStartIn(number: number): boolean {
    const { services, shards, tasks } = this.group;
    const { isOpen, move } = shards[number] as Shard;
    const stays = move.delay === undefined ? !tasks.holdsWorkers : move.delay === "blocked";
    return isOpen && stays && move.owner === services.node.self.id && this.#plan.has(number);
  }

  #storedKeysOf(number: number): DesiredSet {
    if (this.group.shards[number]?.runs !== true) throw new Error("the shard has moved");
    return (this.#shards.get(number) ?? this.#own(number)).desiredSet as DesiredSet;
  }

  #own(number: number): OwnedShard {
    const loaded = () => {
      if (this.#shards.get(number) !== owned) return;
      this.#compare(number);
      if (desiredSet?.isEmpty) {
        desiredSet.end();
        this.#shards.delete(number);
        this.#empty.add(number);
      }
      this.#recount(number);
      this.#plan.review();
    };
    const desiredSet = this.count === undefined ? new DesiredSet(this.group, number, loaded) : undefined;
    const owned: OwnedShard = { desiredSet, workers: new Map(), mayStart: false, weight: 0 };
    if (desiredSet !== undefined && this.#empty.delete(number)) desiredSet.names = new Set();
    this.#shards.set(number, owned);
    return owned;
  }

  /** Reloads the keys of the shards whose records have changed. */
  #compareLater(): void {
    this.group.later(COMPARE_MS, () => {
      this.#compareLater();
      for (const number of [...this.#shards.keys(), ...this.#empty]) {
        const reloadUnless = (state: string | null) => {
          const known = this.#empty.has(number) ? null : this.#shards.get(number)?.desiredSet?.state;
          if (known !== undefined && known !== state)
            (this.#shards.get(number) ?? this.#own(number)).desiredSet?.load();
        };
        // Ignore a failed read: the store has logged it, and the known keys still hold.
        this.group.storage?.readDesiredWorkers(number)?.then(
          (record) => reloadUnless(record?.state ?? null),
          () => {},
        );
      }
    });
  }

  #numbered(number: number): ReadonlySet<string> {
    const length = this.#plan.weightOf(number);
    return new Set(Array.from({ length }, (_, at) => nameOf(this.group.type.name, String(number + at * SHARDS))));
  }

  /** Ends the workers of a shard that are no longer wanted, and adds the missing workers. */
  #compare(number: number): void {
    const owned = this.#shards.get(number) as OwnedShard;
    const { desiredSet, workers } = owned;
    owned.mayStart = this.#mayStartIn(number);
    owned.weight = this.#plan.weightOf(number);
    const wanted = desiredSet === undefined ? this.#numbered(number) : desiredSet.names;
    for (const [name, worker] of workers) {
      if (wanted?.has(name)) continue;
      workers.delete(name);
      this.crashes.forget(name);
      worker.end();
    }
    for (const name of wanted ?? []) {
      const shard = this.group.shardAt(number) as Shard;
      if (!workers.has(name)) workers.set(name, new SupervisedWorker(this, shard, name, this.#plan.failuresOf(number)));
      if (owned.mayStart) workers.get(name)?.resume();
    }
  }

  #recount(number: number): void {
    const owned = this.#shards.get(number);
    const isKnown = this.count === undefined ? this.sizeOf(number) !== undefined : owned !== undefined;
    const isComing = this.group.shards[number]?.move.owner === this.group.services.node.self.id;
    const due = isKnown ? (owned?.workers.size ?? 0) : isComing ? this.#plan.weightOf(number) : 0;
    this.#wanted += due - (this.#due[number] as number);
    this.#due[number] = due;
    this.counted(0);
  }
}
