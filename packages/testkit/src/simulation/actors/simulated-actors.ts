import type { ClusterSystem } from "@rollcall/cluster";
import { type ActorRef, onLeader, onOldest } from "@rollcall/cluster/actors";
import type { Random } from "@rollcall/core";
import { seededRandom } from "../../seeded-random.js";
import type { SimulatedCluster } from "../../simulated-cluster.js";
import { type ActorsObserver, ECHOES, Echo, Numbers } from "./actor-classes.js";
import { CallRules } from "./call-rules.js";
import { Caller } from "./caller.js";
import { type CallId, HandledCalls } from "./handled-calls.js";
import { SingletonInstances } from "./singleton-instances.js";

const SINGLETON = "numbers";
/** How long after its time-out a call has to end at the latest, in milliseconds. */
const OVERDUE_MS = 1_000;

export interface ActorsOptions {
  /** The maximum duration of a call or a hook, in milliseconds. */
  readonly workMs: number;
  /** The maximum pause of a caller between two calls, in milliseconds. */
  readonly callPauseMs: number;
  /** How long after its start a node begins to host the singleton at the latest, in milliseconds. */
  readonly hostWithinMs: number;
  readonly allocation: "leader" | "oldest";
}

export interface SimulatedActorsContext {
  readonly cluster: SimulatedCluster;
  readonly options: ActorsOptions;
  /** Whether the scenario has only planned moves, in which no call or state may be lost. */
  readonly isPlanned: boolean;
  readonly isQuiet: () => boolean;
  readonly onViolation: (invariant: string, message: string) => void;
  /** Adds a line to the trace. */
  readonly tell: (system: ClusterSystem, what: string) => void;
}

/** The state of the actors on one node. */
interface Program {
  readonly random: Random;
  readonly startedAtMs: number;
  /** When the node became up, in milliseconds; infinity before that. */
  upAtMs: number;
  readonly caller: Caller;
  isLeaving: boolean;
}

/** Every node registers one actor, hosts a counting singleton, and calls the singleton and all registered actors. */
export class SimulatedActors implements ActorsObserver {
  readonly #context: SimulatedActorsContext;
  readonly #programs = new Map<ClusterSystem, Program>();
  readonly #instances: SingletonInstances;
  readonly #handled: HandledCalls;
  readonly #rules: CallRules;

  constructor(context: SimulatedActorsContext) {
    const { cluster, isPlanned, onViolation } = context;
    this.#context = context;
    this.#instances = new SingletonInstances({
      isRunning: (system) => cluster.isRunning(system),
      keepsState: isPlanned,
      onViolation,
    });
    this.#handled = new HandledCalls({ keepsSingletonOrder: isPlanned, onViolation });
    this.#rules = new CallRules({ handled: this.#handled, isPlanned, onViolation });
  }

  /** @param seed of the node */
  join(system: ClusterSystem, seed: string): void {
    const { cluster, isPlanned, options, tell } = this.#context;
    const random = seededRandom(`${seed} actors`);
    const clock = cluster.clockOf(system);
    // Without a name, it would get a number that depends on earlier runs.
    system.receptionist.register(ECHOES, system.spawn({ actor: Echo, name: "echo" }, system, this));
    const caller = new Caller({
      system,
      numbers: system.singleton.proxy(SINGLETON, Numbers),
      clock,
      random,
      isQuiet: this.#context.isQuiet,
      pauseMs: options.callPauseMs,
      onEnd: (call, outcome) => {
        const to = call.toSingleton ? "the singleton" : "an echo";
        if ("code" in outcome) tell(system, `call ${call.call} to ${to} failed: ${outcome.code}`);
        this.#rules.ended(system, call, outcome);
      },
    });
    const program: Program = {
      random,
      startedAtMs: clock.now(),
      upAtMs: Number.POSITIVE_INFINITY,
      caller,
      isLeaving: false,
    };
    this.#programs.set(system, program);
    if (random() < 0.5) this.#host(system);
    else clock.schedule(random() * options.hostWithinMs, () => this.#host(system));
    if (isPlanned) void this.#checkListing(system, program);
    void system.terminated.then(() => this.leave(system));
  }

  /** Stops the node's calls, because it is about to leave or has ended. */
  leave(system: ClusterSystem): void {
    const program = this.#programs.get(system);
    if (program === undefined || program.isLeaving) return;
    program.isLeaving = true;
    program.caller.stop();
  }

  /** Reports calls that have not ended in time. */
  check(): void {
    const { cluster, onViolation } = this.#context;
    for (const [system, { caller }] of this.#programs) {
      const clock = cluster.clockOf(system);
      if (clock.state !== "running") continue;
      for (const { atMs, call, timeoutMs } of caller.inFlight) {
        const takesMs = clock.now() - atMs;
        if (takesMs < timeoutMs + OVERDUE_MS && cluster.isRunning(system)) continue;
        const state = cluster.isRunning(system) ? `after ${Math.round(takesMs)} ms` : "although its node has shut down";
        onViolation("every call ends", `call ${call} of ${system.cluster.self} has not ended ${state}`);
      }
    }
  }

  /** Compares the registrations of nodes that agree on the membership. @returns the first difference, if any */
  listingTrouble(systems: readonly ClusterSystem[]): string | undefined {
    const ids = systems.map(({ cluster }) => cluster.self.id).sort();
    for (const system of systems) {
      const { cluster } = system;
      // Without a leader, a dead node may stay a member with its registrations.
      const isStale = (id: string) => cluster.leader === undefined && cluster.membership.get(id) !== undefined;
      const listed = listedBy(system).filter((id) => ids.includes(id) || !isStale(id));
      if (listed.join() !== ids.join()) return `${cluster.self} lists actors of ${listed}, but the nodes are ${ids}`;
    }
    return undefined;
  }

  /** Checks that nodes that agree on the membership have exactly one instance. @returns what is wrong, if anything */
  singletonTrouble(systems: readonly ClusterSystem[]): string | undefined {
    const canHost = systems.some(({ cluster }) => {
      return cluster.leader !== undefined && cluster.membership.get(cluster.self.id)?.status === "up";
    });
    const hosts = this.#instances.hosts.map(({ cluster }) => cluster.self);
    return hosts.length === (canHost ? 1 : 0)
      ? undefined
      : `the nodes with an instance are: ${hosts.join(", ") || "none"}`;
  }

  created(system: ClusterSystem): void {
    this.#instances.created(system);
  }

  activated(system: ClusterSystem, last: number | undefined): void {
    this.#context.tell(system, `activates the singleton with ${last ?? "no state"}`);
    this.#instances.activated(system, last);
  }

  passivated(system: ClusterSystem, last: number): void {
    this.#context.tell(system, `passivates the singleton with ${last}`);
    this.#instances.passivated(system, last);
  }

  stopped(system: ClusterSystem): void {
    this.#instances.stopped(system);
  }

  counted(system: ClusterSystem, number: number): void {
    this.#instances.counted(system, number);
  }

  handled(system: ClusterSystem, actor: string, call: CallId): void {
    this.#handled.add(call, { actor, node: system.cluster.self.id, isSingleton: actor === SINGLETON });
  }

  work(system: ClusterSystem): Promise<void> | undefined {
    const { cluster, options } = this.#context;
    const program = this.#programs.get(system);
    if (options.workMs === 0 || program === undefined) return undefined;
    return new Promise((resolve) => {
      cluster.clockOf(system).schedule(program.random() * options.workMs, resolve);
    });
  }

  #host(system: ClusterSystem): void {
    const { options, tell } = this.#context;
    if (this.#programs.get(system)?.isLeaving) return;
    const allocation = options.allocation === "leader" ? onLeader() : onOldest();
    system.singleton.host(SINGLETON, { actor: Numbers, allocation }, system, this);
    tell(system, "is ready to host the singleton");
  }

  /** Checks that a node that is up lists the actors of all members that were up before it started. */
  async #checkListing(system: ClusterSystem, program: Program): Promise<void> {
    const { cluster } = system;
    const isUp = await cluster.joined().then(
      () => true,
      () => false,
    );
    if (!isUp) return;
    program.upAtMs = this.#context.cluster.clock.now();
    const listed = new Set(listedBy(system));
    for (const [other, { isLeaving, upAtMs }] of this.#programs) {
      const { self } = other.cluster;
      const isMember = !isLeaving && cluster.membership.get(self.id)?.status === "up";
      if (!isMember || upAtMs >= program.startedAtMs || listed.has(self.id)) continue;
      const message = `${cluster.self} is up, but does not list the actor of ${self}, which was up before it started`;
      this.#context.onViolation("listings are complete when a node is up", message);
    }
  }
}

/** The ids of the nodes whose actors a node lists, in the order of the listing. */
function listedBy({ receptionist }: ClusterSystem): string[] {
  return receptionist.lookup(ECHOES).map((echo: ActorRef<Echo>) => /#(\w+)/.exec(String(echo))?.[1] ?? "");
}
