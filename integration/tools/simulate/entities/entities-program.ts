import type { ClusterSystem } from "@rollcall/cluster";
import type { Random } from "@rollcall/core";
import { type EntityRefs, entities } from "@rollcall/entities";
import { type Invariant, type Scene, seededRandom } from "@rollcall/testkit";
import { KeyHistory, RULES, type Rule } from "./key-history.ts";
import { type CallId, Tally, type TallyObserver } from "./tally.ts";
import { CALL_TIMEOUT_MS, isStaying, type MadeCall, type Outcome, TallyCalls } from "./tally-calls.ts";

const TYPE = "tally";
const KEYS = Array.from({ length: 30 }, (_, number) => `key ${number}`);
/** How long after its time-out a call has to end at the latest, in milliseconds. */
const OVERDUE_MS = 1_000;
/** One in this many nodes only calls entities. */
const ONLY_CALL = 4;
/** Errors after which an entity must not handle the call. */
const REFUSALS: ReadonlySet<string> = new Set(["SHUT_DOWN", "UNKNOWN_ACTOR", "ACTOR_STOPPED", "MAILBOX_FULL"]);

/** The program of one node. */
interface Program {
  readonly calls: TallyCalls;
  readonly random: Random;
  isHost: boolean;
}

export interface EntitiesProgramOptions {
  readonly seed: number;
  /** Whether the scenario has only planned moves, in which no call or state may be lost. */
  readonly isPlanned: boolean;
  /** Receives a line for each event. */
  readonly onTrace?: ((line: string) => void) | undefined;
}

/** Every node calls entities of a few dozen keys. Most nodes also host them, some not from the beginning. */
export class EntitiesProgram implements TallyObserver {
  readonly #options: EntitiesProgramOptions;
  readonly #programs = new Map<ClusterSystem, Program>();
  readonly #histories = new Map<string, KeyHistory>();
  readonly #violations = new Map<Rule, string>();
  /** Calls that were handled, and those that failed with an error that rules it out. */
  readonly #handled = new Set<string>();
  readonly #refused = new Set<string>();
  readonly #idleMs: number;
  readonly #workMs: number;
  readonly #pauseMs: number;
  #scene: Scene | undefined;
  /** When no node that stays hosted the type, in virtual milliseconds. */
  #unhostedAtMs = 0;

  constructor(options: EntitiesProgramOptions) {
    const random = seededRandom(`${options.seed} entities`);
    this.#options = options;
    this.#idleMs = 100 + random() * 2_000;
    this.#workMs = random() < 0.5 ? 0 : random() * 20;
    this.#pauseMs = 50 + random() * 400;
  }

  get invariants(): Invariant[] {
    return Object.values(RULES).map((name) => ({
      name,
      check: () => {
        if (name === RULES.ends) this.#findOverdue();
        return this.#violations.get(name);
      },
      ...(name === RULES.owned ? { settles: ({ running }: Scene) => this.#findUnowned(running) } : {}),
    }));
  }

  start(system: ClusterSystem, scene: Scene): void {
    this.#scene = scene;
    const clock = scene.cluster.clockOf(system);
    const random = seededRandom(`${system.cluster.self.id} entities`);
    const tallies: EntityRefs<Tally> = entities(system).proxy(TYPE, Tally);
    const onEnd = (call: MadeCall, outcome: Outcome) => this.#ended(system, call, outcome);
    const isQuiet = () => scene.isQuiet === true;
    const options = { system, tallies, isQuiet, keys: KEYS, clock, random, pauseMs: this.#pauseMs, onEnd };
    const program = { calls: new TallyCalls(options), random, isHost: false };
    this.#programs.set(system, program);
    if (random() * ONLY_CALL >= 1) clock.schedule(random() < 0.5 ? 0 : random() * 2_000, () => this.#host(system));
    void system.terminated.then(() => program.calls.stop());
  }

  created(system: ClusterSystem, key: string): void {
    this.#historyOf(key).created(system);
  }

  activated(system: ClusterSystem, key: string, count: number | undefined): void {
    this.#tell(system, `activates ${key} with ${count ?? "no state"}`);
    this.#historyOf(key).activated(system, count);
  }

  passivated(system: ClusterSystem, key: string, count: number): void {
    this.#tell(system, `passivates ${key} with ${count}`);
    this.#historyOf(key).passivated(system, count);
  }

  stopped(system: ClusterSystem, key: string): void {
    this.#historyOf(key).stopped(system);
  }

  handled(system: ClusterSystem, key: string, id: CallId, count: number): void {
    const call = nameOf(id);
    if (this.#handled.has(call)) this.#violate(RULES.once, `${call} was handled again on ${system.cluster.self}`);
    if (this.#refused.has(call)) this.#violate(RULES.once, `${call} was refused, then handled by ${key}`);
    this.#handled.add(call);
    this.#historyOf(key).handled(system, id, count);
  }

  work(system: ClusterSystem): Promise<void> | undefined {
    const random = this.#programs.get(system)?.random;
    if (this.#workMs === 0 || random === undefined) return undefined;
    return new Promise((resolve) => {
      this.#scene?.cluster.clockOf(system).schedule(random() * this.#workMs, resolve);
    });
  }

  #host(system: ClusterSystem): void {
    const program = this.#programs.get(system);
    if (program === undefined || !isStaying(system)) return;
    program.isHost = true;
    entities(system).host(TYPE, { actor: Tally, idleMs: this.#idleMs }, system, this);
    this.#tell(system, "hosts entities");
  }

  #ended(system: ClusterSystem, made: MadeCall, outcome: Outcome): void {
    const call = nameOf(made);
    if ("answer" in outcome) {
      const [key, caller, number] = outcome.answer;
      const isOwn = key === made.key && caller === made.caller && number === made.call && this.#handled.has(call);
      if (!isOwn) this.#violate(RULES.ownResult, `${call} to ${made.key} received the answer ${outcome.answer}`);
      return;
    }
    const { code, message } = outcome;
    this.#tell(system, `${call} to ${made.key} failed: ${code}`);
    if (!isStaying(system)) return;
    if (REFUSALS.has(code)) {
      this.#refused.add(call);
      if (this.#handled.has(call)) this.#violate(RULES.once, `${call} was handled, but failed: ${message}`);
    }
    const isUp = system.cluster.membership.get(system.cluster.self.id)?.status === "up";
    const hadHost = this.#hosts().length > 0 && this.#unhostedAtMs < made.atMs;
    if (this.#options.isPlanned && isUp && hadHost) this.#violate(RULES.noFailure, `${call} failed: ${message}`);
  }

  /** The nodes that can own keys. Also notes the time if there are none. */
  #hosts(): ClusterSystem[] {
    const running = this.#scene?.running ?? [];
    const hosts = running.filter((system) => {
      const { membership, self } = system.cluster;
      return this.#programs.get(system)?.isHost === true && membership.get(self.id)?.status === "up";
    });
    if (hosts.length === 0) this.#unhostedAtMs = this.#scene?.cluster.clock.now() ?? 0;
    return hosts;
  }

  #findOverdue(): void {
    this.#hosts();
    for (const [system, { calls }] of this.#programs) {
      const [oldest] = calls.inFlight;
      const { cluster } = this.#scene as Scene;
      const clock = cluster.clockOf(system);
      if (oldest === undefined || clock.state !== "running") continue;
      const takesMs = clock.now() - oldest.atMs;
      if (takesMs < CALL_TIMEOUT_MS + OVERDUE_MS && cluster.isRunning(system)) continue;
      this.#violate(RULES.ends, `${nameOf(oldest)} has not ended after ${Math.round(takesMs)} ms`);
    }
  }

  /** Checks that each shard has one owner, if any node can own them. */
  #findUnowned(running: readonly ClusterSystem[]): string | undefined {
    const canOwn = this.#hosts().some(({ cluster }) => cluster.leader !== undefined);
    if (!canOwn) return undefined;
    const shards = running.flatMap((system) => {
      const { tally } = (system.cluster.explain().actors?.extensions?.entities ?? {}) as Explanation;
      return tally?.host?.shards ?? [];
    });
    const owned = shards.reduce((sum, each) => sum + each.owned, 0);
    const changing = shards.reduce((sum, each) => sum + each.changing, 0);
    const isComplete = shards.length > 0 && shards.every((each) => each.owned + each.idle === owned);
    return isComplete && changing === 0 ? undefined : `${owned} shards have an owner, ${changing} wait for one`;
  }

  #historyOf(key: string): KeyHistory {
    let history = this.#histories.get(key);
    if (history === undefined) {
      const isRunning = (system: ClusterSystem) => this.#scene?.cluster.isRunning(system) === true;
      const onViolation = (rule: Rule, message: string) => this.#violate(rule, message);
      history = new KeyHistory({ key, isRunning, isPlanned: this.#options.isPlanned, onViolation });
      this.#histories.set(key, history);
    }
    return history;
  }

  #violate(rule: Rule, message: string): void {
    if (this.#violations.has(rule)) return;
    const at = Math.round(this.#scene?.cluster.clock.now() ?? 0);
    this.#violations.set(rule, `at ${at} ms, ${message}`);
  }

  #tell({ cluster }: ClusterSystem, what: string): void {
    const at = this.#scene?.cluster.clock.now().toFixed(1).padStart(9);
    this.#options.onTrace?.(`${at}    ${cluster.self.host} ${what}`);
  }
}

interface Explanation {
  readonly tally?: { readonly host?: { readonly shards: Readonly<Record<"owned" | "changing" | "idle", number>> } };
}

function nameOf({ call, caller }: CallId): string {
  return `call ${call} of ${caller}`;
}
