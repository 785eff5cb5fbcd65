import { Alarm, describeThrown, disown } from "@rollcall/core";
import { compareNodes, isLiving, type UniqueNode } from "@rollcall/membership";
import type { ActorClass, SpawnOptions } from "../../definition/actor-class.js";
import { methodTable } from "../../definition/distributed-methods.js";
import type { ActorServices } from "../actor-services.js";
import type { HandoverStates } from "../handover/handover-states.js";
import type { NodeReceptionist } from "../receptionist/receptionist.js";
import type { AllocationSituation, SingletonAllocation } from "./allocation.js";
import { hostedActor } from "./singleton-hooks.js";
import { SingletonMachine, type SingletonMachineContext, type SingletonPhase } from "./singleton-machine.js";
import { hostsKey, instanceKey, instanceName } from "./singleton-message.js";

/** Default maximum size of a state, in bytes. */
const MAX_STATE_BYTES = 64 * 1024 * 1024;

/** What a node hosts. */
export interface Hosting {
  readonly actor: ActorClass;
  readonly args: readonly unknown[];
  readonly options: SpawnOptions;
  readonly allocation: SingletonAllocation;
}

export interface SingletonHostContext extends Required<Pick<SingletonMachineContext, "mayHideState" | "send">> {
  readonly runtime: ActorServices;
  readonly receptionist: NodeReceptionist;
  readonly states: HandoverStates;
}

/** The state of a singleton's host on this node, for `explain()`. */
export interface SingletonHostExplanation {
  readonly phase: SingletonPhase;
  readonly allocation: string;
  /** The node that should run the instance, as this node sees it. */
  readonly chosen: string | undefined;
  /**
   * Members that have not yet confirmed that they run no instance, or are still handing over its state. No instance
   * starts on this node until they have, or are down.
   */
  readonly waitingFor: readonly string[];
  /** Why the instance cannot move or start, or why the allocation failed. */
  readonly problem?: string | undefined;
}

/** Hosts a singleton on one node: {@link SingletonMachine} decides, and this class runs the instance. */
export class SingletonHost {
  /** Call {@link update} to change it. */
  readonly machine: SingletonMachine;
  /** The node that should run the instance. */
  chosen: UniqueNode | undefined;
  readonly #name: string;
  readonly #hosting: Hosting;
  readonly #context: SingletonHostContext;
  /** End the registrations of this host and of its instance, and stop the instance. */
  readonly #unregisterHost: () => void;
  #unregister = () => {};
  #stop = () => {};
  /** A state that cannot be sent. Kept for the next instance on this node. */
  #unsendable: { readonly value: unknown } | undefined;
  /** Why the instance cannot move, and why the allocation failed. */
  #stateProblem: string | undefined;
  #problem: string | undefined;
  readonly #alarm: Alarm;
  /** Called when the phase may have changed while this node leaves. */
  #onSettled: (() => void) | undefined;
  #stopped = false;

  constructor(name: string, hosting: Hosting, context: SingletonHostContext) {
    const { mayHideState, receptionist, runtime, send, states } = context;
    const { clock, member, self, singletons } = runtime.node;
    this.#name = name;
    this.#hosting = hosting;
    this.#context = context;
    this.machine = new SingletonMachine({
      ...{ selfId: self.id, name, states, mayHideState },
      ...{ retryMs: singletons.claimRetryMs, restartMs: singletons.restartDelayMs },
      precedes: (nodeId) => {
        const other = member(nodeId)?.node;
        return other !== undefined && compareNodes(other, self) < 0;
      },
      floor: runtime.node.fences?.floor,
      send: (to, message) => {
        if (message.kind === "grant") this.#release();
        send(to, message);
      },
      start: () => this.#start(),
      stop: () => {
        this.#unregister();
        this.#stop();
      },
    });
    this.#alarm = new Alarm(clock, () => this.update((machine, now) => machine.wake(now)));
    const { shape } = methodTable(hosting.actor);
    this.#unregisterHost = receptionist.registerName(hostsKey(name), instanceName(name), shape.key);
    this.review();
  }

  /** Must be called when the members or the hosts may have changed. */
  review(): void {
    if (this.#stopped) return;
    const { receptionist, runtime } = this.#context;
    const { leader, members, self } = runtime.node;
    const hosts = new Set(receptionist.origins(hostsKey(this.#name)));
    const others = new Set<string>();
    const candidates = [];
    for (const member of members()) {
      const { id } = member.node;
      if (isLiving(member) && id !== self.id) others.add(id);
      const isReachable = id === self.id || member.reachability === "reachable";
      if (member.status === "up" && isReachable && hosts.has(id)) candidates.push(member);
    }
    candidates.sort((a, b) => compareNodes(a.node, b.node));
    this.chosen = this.#choose({ candidates, leader: leader() });
    this.update((machine, now) => machine.review(this.chosen?.id, others, now));
  }

  /** Passes something to the machine that may change its phase, or the time of its next wake-up. */
  update(change: (machine: SingletonMachine, now: number) => void): void {
    change(this.machine, this.#context.runtime.node.clock.now());
    this.#onSettled?.();
    this.#alarm.ringBy(this.machine.nextAt);
  }

  /** Stops the instance because this node leaves. Resolves when the state can be handed over. */
  async leave(): Promise<void> {
    this.#unregisterHost();
    this.machine.leave();
    this.review();
    await new Promise<void>((resolve) => {
      this.#onSettled = () => {
        if (this.#stopped || this.machine.phase === "idle") resolve();
      };
      this.#onSettled();
    });
  }

  /** The system stops, and the instance with it. */
  stop(): void {
    this.#stopped = true;
    this.#alarm.stop();
    this.#onSettled?.();
  }

  explain(): SingletonHostExplanation {
    const { phase, waitingFor } = this.machine;
    const { member } = this.#context.runtime.node;
    return {
      phase,
      allocation: this.#hosting.allocation.name,
      chosen: this.chosen?.toString(),
      waitingFor: waitingFor.map((nodeId) => String(member(nodeId)?.node ?? nodeId)),
      problem: this.#stateProblem ?? this.#problem,
    };
  }

  /** Asks the allocation. If it fails, the previous choice stays while that node is a candidate. */
  #choose(situation: AllocationSituation): UniqueNode | undefined {
    const { allocation } = this.#hosting;
    try {
      const chosen: unknown = allocation.choose(situation);
      if (chosen === undefined || typeof (chosen as UniqueNode | null)?.id === "string") {
        this.#problem = undefined;
        return chosen as UniqueNode | undefined;
      }
      disown(chosen);
      throw new TypeError("it did not return a node; return candidates[0]?.node, for instance");
    } catch (err) {
      const problem = `the allocation ${allocation.name} failed: ${describeThrown(err)}`;
      const { logger } = this.#context.runtime.node;
      if (problem !== this.#problem)
        logger.error({ singleton: this.#name, err }, "the allocation of a singleton failed");
      this.#problem = problem;
      return situation.candidates.find(({ node }) => node.id === this.chosen?.id)?.node;
    }
  }

  #start(): void {
    const { receptionist, runtime } = this.#context;
    const { logger, self } = runtime.node;
    const { actor, args, options } = this.#hosting;
    const name = instanceName(this.#name);
    const about = { singleton: this.#name, node: self.toString() };
    const taken = this.#unsendable ?? this.#takeState();
    if (taken === undefined) {
      queueMicrotask(() => this.update((machine, now) => machine.stopped(true, now)));
      return;
    }
    const state = taken.value;
    // If the instance never becomes active, its successor receives the same state.
    let left = state;
    let isActive = false;
    const onActivated = () => {
      isActive = true;
      left = undefined;
      this.#unsendable = undefined;
      // This is called at the end of the hook, which must finish first.
      queueMicrotask(() => {
        if (this.#stopped || !runtime.isRunning(name)) return;
        this.#unregister = receptionist.register(instanceKey(this.#name), ref).unregister;
        logger.info(about, "hosts the singleton");
        this.update((machine, now) => machine.started(now));
      });
    };
    const onEnded = () => {
      this.#unregister();
      if (this.#stopped) return;
      if (isActive) logger.info(about, "no longer hosts the singleton");
      // After a partition in which both sides went on, the storage may have a higher fence than this cluster.
      if (this.machine.phase !== "stopping") runtime.node.fences?.renew();
      const canMove = this.#keep(left);
      this.update((machine, now) => machine.stopped(canMove, now));
    };
    const hosted = hostedActor(actor, state, onActivated, (passivated) => {
      left = passivated;
    });
    let ref: ReturnType<ActorServices["spawn"]>;
    try {
      ref = runtime.spawn(hosted, { ...options, name }, args);
    } catch (err) {
      logger.error({ singleton: this.#name, err }, "cannot start a singleton");
      queueMicrotask(onEnded);
      return;
    }
    this.#stop = () => void runtime.stopActor(ref);
    runtime.watch(ref, onEnded);
  }

  /** @returns undefined if the state cannot be read. This node then keeps it for another one, and starts no instance */
  #takeState(): { readonly value: unknown } | undefined {
    const { runtime, states } = this.#context;
    const held = states.consume(this.#name);
    const before = this.#stateProblem;
    this.#stateProblem = undefined;
    if (held === undefined) return { value: undefined };
    try {
      return { value: runtime.unpack(held.bytes) };
    } catch (err) {
      states.keep(this.#name, held);
      this.#stateProblem = `the state of the last instance cannot be read: ${describeThrown(err)}`;
      const why = "cannot start a singleton: its state cannot be read";
      if (this.#stateProblem !== before) runtime.node.logger.error({ singleton: this.#name, err }, why);
      return undefined;
    }
  }

  /** Keeps the state for the next instance. @returns whether that can run on another node */
  #keep(value: unknown): boolean {
    if (value === undefined) return true;
    const { runtime, states } = this.#context;
    try {
      const generation = this.machine.nextGeneration();
      states.keep(this.#name, { generation, bytes: packState(runtime, value) });
      this.#unsendable = undefined;
      this.#stateProblem = undefined;
      return true;
    } catch (err) {
      this.#unsendable = { value };
      this.#stateProblem = `the result of onPassivate cannot be handed over: ${(err as Error).message}`;
      const { logger } = runtime.node;
      logger.error({ singleton: this.#name, err }, "a singleton cannot move: its state cannot be handed over");
      return false;
    }
  }

  /** Another node may start the next instance now. */
  #release(): void {
    if (this.#unsendable === undefined) return;
    this.#unsendable = undefined;
    const { logger } = this.#context.runtime.node;
    const why = "the next instance of a singleton starts without the state of the previous one";
    logger.error({ singleton: this.#name }, why);
  }
}

/** @throws Error if the state cannot be sent, or is too large */
export function packState(runtime: ActorServices, value: unknown): Uint8Array {
  const bytes = runtime.pack(value);
  const { maxStateBytes = MAX_STATE_BYTES } = runtime.node.singletons;
  if (bytes.length <= maxStateBytes) return bytes;
  throw new Error(`it has ${bytes.length} bytes, and settings.singletons.maxStateBytes allows ${maxStateBytes}`);
}
