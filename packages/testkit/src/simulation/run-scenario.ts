import type { ClusterSettings, ClusterSystem } from "@rollcall/cluster";
import { FrameTrace } from "../frame-trace.js";
import type { SimulatedActors } from "./actors/simulated-actors.js";
import { agreement } from "./agreement.js";
import type { Invariant, Scene, Violation } from "./invariant.js";
import { oneClusterAtATime, oneSideActs } from "./lease-invariants.js";
import { membershipInvariants } from "./membership-invariants.js";
import { describeOperation, type Operation } from "./operation.js";
import { resourceInvariants } from "./resource-invariants.js";
import type { Scenario } from "./scenario.js";
import { SimulationWorld } from "./simulation-world.js";

export interface RunOptions {
  /** How soon after the last fault all nodes have to agree, in virtual milliseconds. */
  readonly agreeWithinMs: number;
  /** Whether to down dead nodes by hand after the last fault. */
  readonly downsTheDead: boolean;
  readonly invariants: () => readonly Invariant[];
  readonly configure: ((settings: ClusterSettings) => void) | undefined;
  readonly onStart: ((system: ClusterSystem, scene: Scene) => void) | undefined;
  readonly onTrace: ((line: string) => void) | undefined;
  /** Whether to check an invariant, by its name. */
  readonly checks: (invariant: string) => boolean;
}

/** The result of one run. */
export interface RunResult {
  /** The first violation, which ended the run. */
  readonly violation: Violation | undefined;
  /** A hash of all frames. Two runs with the same value are identical. */
  readonly trace: string;
  readonly frames: number;
  readonly virtualMs: number;
  /** How soon after the last fault all nodes agreed, in virtual milliseconds. */
  readonly agreedAfterMs: number | undefined;
}

/** The interval of checks between operations, in milliseconds. */
const CHECK_EVERY_MS = 1_000;
/** The interval of checks whether all nodes agree, in milliseconds. */
const AGREEMENT_EVERY_MS = 100;
/** How long an agreement has to last, in milliseconds. */
const REST_MS = 5_000;
/** How much longer the actors and programs may take to agree, in milliseconds. */
const PROGRAMS_WITHIN_MS = 30_000;
/** How long planned moves may take after the last one has begun, in milliseconds. */
const MOVES_WITHIN_MS = 120_000;
/** How long a shutdown may take, including connections that close and registrations that expire. Milliseconds. */
const AFTERMATH_MS = 60_000;

/** Runs a scenario until its end or the first violation. */
export async function runScenario(
  seed: number,
  scenario: Scenario,
  operations: readonly Operation[],
  options: RunOptions,
): Promise<RunResult> {
  return await new Run(seed, scenario, options).run(operations);
}

/** Thrown to end a run early. */
class EndOfRun extends Error {}

class Run {
  readonly #scenario: Scenario;
  readonly #options: RunOptions;
  readonly #frames = new FrameTrace();
  readonly #world: SimulationWorld;
  readonly #invariants: readonly Invariant[];
  #actors: SimulatedActors | undefined;
  #violation: Violation | undefined;
  #agreedAfterMs: number | undefined;

  constructor(seed: number, scenario: Scenario, options: RunOptions) {
    const { hasLeases, isFirstStart, latencyMs, size } = scenario;
    this.#scenario = scenario;
    this.#options = options;
    this.#invariants = [
      ...membershipInvariants(isFirstStart && !hasLeases),
      ...resourceInvariants(),
      oneSideActs(),
      ...(isFirstStart && hasLeases ? [oneClusterAtATime()] : []),
      ...options.invariants(),
    ];
    this.#world = new SimulationWorld({
      seed,
      size,
      trace: this.#frames,
      latencyMs,
      // Full buffers lose frames, which must not happen in planned moves.
      hasLeases,
      hasLowLimits: !scenario.isPlanned,
      configure: (settings) => {
        scenario.configure(settings);
        options.configure?.(settings);
      },
      onStart: (system, nodeSeed) => {
        this.#trace("starts", system);
        void this.#observe(system);
        this.#actors?.join(system, nodeSeed);
        options.onStart?.(system, this.#world);
      },
      onLeave: (system) => {
        this.#trace("begins to leave", system);
        this.#actors?.leave(system);
      },
    });
  }

  async run(operations: readonly Operation[]): Promise<RunResult> {
    const world = this.#world;
    const { clock } = world.cluster;
    try {
      this.#actors = await this.#makeActors();
      await world.open();
      for (const operation of [...this.#scenario.opening, ...operations]) {
        this.#trace(describeOperation(operation));
        await world.perform(operation);
        world.changedAt = clock.now();
        world.nextOperationAt = clock.now() + operation.thenMs;
        await this.#pass(operation.thenMs);
      }
      if (this.#scenario.isPlanned) await this.#finishMoves();
      world.mend();
      world.changedAt = clock.now();
      world.nextOperationAt = Number.POSITIVE_INFINITY;
      this.#trace("all faults end");
      await this.#agree();
      await this.#agreeOnPrograms();
      await this.#end();
    } catch (error) {
      if (!(error instanceof EndOfRun)) this.#note("nothing throws", String((error as Error)?.stack ?? error));
    }
    return {
      violation: this.#violation,
      trace: this.#frames.digest,
      frames: this.#frames.frames,
      virtualMs: clock.now(),
      agreedAfterMs: this.#agreedAfterMs,
    };
  }

  /** Advances the time and checks the invariants at intervals. */
  async #pass(ms: number): Promise<void> {
    for (let left = ms; ; left -= CHECK_EVERY_MS) {
      await this.#world.cluster.clock.advance(Math.min(left, CHECK_EVERY_MS));
      this.#check();
      if (left <= CHECK_EVERY_MS) return;
    }
  }

  async #finishMoves(): Promise<void> {
    const { moves } = this.#world;
    for (let waitedMs = 0; moves.underWay > 0; waitedMs += CHECK_EVERY_MS) {
      if (waitedMs >= MOVES_WITHIN_MS) this.#fail("planned moves come to an end", `${moves.underWay} have not`);
      await this.#pass(CHECK_EVERY_MS);
    }
  }

  async #agree(): Promise<void> {
    const world = this.#world;
    const { clock } = world.cluster;
    await this.#pass(world.pausedForMs);
    const mendedAt = clock.now();
    let agreedAt: number | undefined;
    while (agreedAt === undefined || clock.now() - agreedAt < REST_MS) {
      await this.#pass(AGREEMENT_EVERY_MS);
      const { leaver } = world;
      const dissent = agreement(world.running, world.enough) ?? (leaver && `${leaver.cluster.self} is still leaving`);
      if (dissent === undefined) {
        agreedAt ??= clock.now();
        continue;
      }
      // The remaining nodes may agree for a while, and then shut down because others are missing.
      agreedAt = undefined;
      if (clock.now() - mendedAt >= this.#options.agreeWithinMs) {
        this.#fail("all nodes agree in time", `${this.#options.agreeWithinMs} ms after the last fault, ${dissent}`);
      }
      if (this.#options.downsTheDead) world.downTheDead();
    }
    this.#agreedAfterMs = agreedAt - mendedAt;
    world.atRest = true;
    this.#check();
  }

  async #makeActors(): Promise<SimulatedActors | undefined> {
    const { actors: options, isPlanned } = this.#scenario;
    if (options === undefined) return undefined;
    const { SimulatedActors } = await import("./actors/simulated-actors.js");
    return new SimulatedActors({
      cluster: this.#world.cluster,
      options,
      isPlanned,
      isQuiet: () => this.#world.isQuiet,
      onViolation: (invariant, message) => this.#note(invariant, message),
      tell: (system, what) => this.#trace(what, system),
    });
  }

  /** Advances the time until the actors agree, too, and what the invariants of programs wait for has happened. */
  async #agreeOnPrograms(): Promise<void> {
    for (let waitedMs = 0; this.#unsettled().next().done !== true; waitedMs += AGREEMENT_EVERY_MS) {
      if (waitedMs >= PROGRAMS_WITHIN_MS) {
        for (const [invariant, message] of this.#unsettled()) this.#note(invariant, message);
        throw new EndOfRun();
      }
      await this.#pass(AGREEMENT_EVERY_MS);
    }
  }

  *#unsettled(): IterableIterator<[invariant: string, message: string]> {
    const { running } = this.#world;
    const listing = this.#actors?.listingTrouble(running);
    if (listing !== undefined) yield ["receptionists agree when nodes do", listing];
    const singleton = this.#actors?.singletonTrouble(running);
    if (singleton !== undefined) yield ["there is a singleton where there is a leader", singleton];
    for (const { name, settles } of this.#invariants) {
      const message = settles?.(this.#world);
      if (message !== undefined) yield [name, message];
    }
  }

  async #end(): Promise<void> {
    const { cluster } = this.#world;
    const { clock, network } = cluster;
    const ended = this.#world.shutDown().then(() => true);
    await clock.advance(AFTERMATH_MS);
    this.#actors?.check();
    if (this.#violation !== undefined) throw new EndOfRun();
    if (!(await Promise.race([ended, false]))) this.#fail("a shutdown releases everything", "a shutdown did not end");
    const { connections } = network;
    const timers = cluster.systems.reduce((sum, system) => sum + cluster.timersOf(system), 0);
    if (timers > 0 || connections > 0) {
      const left = `${timers} timers and ${connections} connections are left`;
      this.#fail("a shutdown releases everything", `${AFTERMATH_MS} ms after all nodes shut down, ${left}`);
    }
  }

  async #observe(system: ClusterSystem): Promise<void> {
    for await (const event of system.cluster.events) {
      this.#world.changedAt = this.#world.cluster.clock.now();
      if (event.kind === "membership") this.#trace(`sees ${event.member.node.host} ${event.to}`, system);
      for (const { name, onEvent } of this.#invariants) {
        const message = onEvent?.(event, system, this.#world);
        if (message !== undefined) this.#note(name, message);
      }
    }
  }

  #check(): void {
    for (const { name, check } of this.#invariants) {
      const message = check?.(this.#world);
      if (message !== undefined) this.#note(name, message);
    }
    this.#actors?.check();
    if (this.#violation !== undefined) throw new EndOfRun();
  }

  #trace(what: string, system?: ClusterSystem): void {
    const { onTrace } = this.#options;
    if (onTrace === undefined) return;
    const at = this.#world.cluster.clock.now().toFixed(1).padStart(9);
    onTrace(system === undefined ? `${at}  ${what}` : `${at}    ${system.cluster.self.host} ${what}`);
  }

  #fail(invariant: string, message: string): never {
    this.#note(invariant, message);
    throw new EndOfRun();
  }

  /** Keeps only the first violation, because it may cause others. */
  #note(invariant: string, message: string): void {
    if (!this.#options.checks(invariant)) return;
    this.#violation ??= { invariant, message, atMs: this.#world.cluster.clock.now() };
  }
}
