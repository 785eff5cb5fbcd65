import { randomUUID } from "node:crypto";
import { setTimeout as sleep } from "node:timers/promises";
import type { Clock } from "@rollcall/core";
import type { FilePlan } from "../discovery/discovery-plan.js";
import { ConditionWait, ForkedProcess } from "../node/forked-process.js";
import type { Balancer } from "./balancer.js";
import type { Report, RoomsOrder } from "./messages.js";
import { ROOMS } from "./page/chat-state.js";
import type { RoomsEvent } from "./rooms-event.js";

const RETRY_MS = 300;

const NAMES = ["A", "B", "C"] as const;
type Name = (typeof NAMES)[number];

/** How long processes may take to leave at the end. Then they are killed. */
const LEAVE_LIMIT_MS = 5_000;

export interface RoomsRunnerContext {
  readonly balancer: Balancer;
  readonly clock: Clock;
  /** Converts times of `machineClock` to times of `clock`. */
  readonly offsetMs: number;
  readonly discovery: FilePlan;
  /** The time between a restart and a kill, in milliseconds. */
  readonly pauseMs: number;
  /** How long a process may take until it is up, in milliseconds. */
  readonly stepTimeoutMs: number;
  readonly signal: AbortSignal;
  readonly emit: (event: RoomsEvent) => void;
}

type ChatProcess = ForkedProcess<RoomsOrder, Report>;

/** Runs the processes of the chat, and restarts and kills them in turn. Each that ends is replaced. */
export class RoomsRunner {
  readonly #context: RoomsRunnerContext;
  readonly #running = new Map<Name, ChatProcess>();
  readonly #up = new Set<Name>();
  readonly #wait = new ConditionWait();
  #isEnding = false;
  #problem: string | undefined;

  constructor(context: RoomsRunnerContext) {
    this.#context = context;
  }

  /** Resolves when the signal aborts. @throws Error if a process cannot start */
  async run(): Promise<void> {
    const { balancer, clock, emit, pauseMs, signal, stepTimeoutMs } = this.#context;
    const allUp = async () => {
      await this.#until(() => this.#up.size === NAMES.length, stepTimeoutMs);
      const missing = NAMES.filter((name) => !this.#up.has(name));
      if (missing.length === 0 || signal.aborted) return;
      throw new Error(`${missing.join(" and ")} did not become up within ${stepTimeoutMs / 1000} seconds`);
    };
    for (const name of NAMES) this.#start(name);
    await allUp();
    if (!signal.aborted) emit({ event: "page", url: balancer.url, at: clock.now() });
    await this.#greet();
    for (let turn = 0; !signal.aborted; turn++) {
      await this.#until(() => false, pauseMs);
      if (signal.aborted) return;
      this.#end(NAMES[turn % NAMES.length] as Name, turn % 2 === 0);
      await allUp();
    }
  }

  /** Lets all processes leave. Resolves when they have ended. */
  async end(): Promise<void> {
    const { clock, emit } = this.#context;
    this.#isEnding = true;
    emit({ event: "closing", at: clock.now() });
    for (const process of this.#running.values()) process.order({ kind: "leave" });
    const timer = clock.schedule(LEAVE_LIMIT_MS, () => this.killAll());
    await this.#wait.until(clock, () => this.#running.size === 0, Infinity);
    timer.cancel();
  }

  killAll(): void {
    this.#isEnding = true;
    for (const process of this.#running.values()) process.kill();
  }

  /** Writes a message into each room, so that the first restart has messages to move. */
  async #greet(): Promise<void> {
    const { balancer, signal } = this.#context;
    let greeted = 0;
    for (const room of ROOMS) {
      void announce(balancer.url, room, "This room moves with its messages.", signal).then(() => {
        greeted++;
        this.#wait.check();
      });
    }
    await this.#until(() => greeted === ROOMS.length, Infinity);
  }

  #start(name: Name): void {
    const { balancer, clock, discovery, emit, offsetMs } = this.#context;
    let wasUp = false;
    const process: ChatProcess = new ForkedProcess(new URL("./node/rooms-process.js", import.meta.url), {
      reported: (report) => {
        emit({ ...report, node: name, at: report.at + offsetMs });
        if (report.event === "failed") this.#problem = report.message;
        if (report.event !== "ready") return;
        wasUp = true;
        this.#up.add(name);
        balancer.add(name, report.port);
        if (this.#up.size === NAMES.length) for (const each of this.#running.values()) each.order({ kind: "open" });
        this.#wait.check();
      },
      exited: (code, signal) => {
        emit({ event: "exited", node: name, code, signal, at: clock.now() });
        if (!this.#isEnding && !wasUp) this.#problem ??= process.stderr || "it ended";
        this.#closeDoor(name);
        this.#running.delete(name);
        if (!this.#isEnding && this.#problem === undefined) this.#start(name);
        this.#wait.check();
      },
    });
    process.order({ kind: "start", name, processes: NAMES, discovery });
    this.#running.set(name, process);
  }

  #end(name: Name, isPlanned: boolean): void {
    const { balancer, clock, emit, signal } = this.#context;
    const process = this.#running.get(name) as ChatProcess;
    emit({ event: isPlanned ? "restarting" : "killed", node: name, pid: process.pid, at: clock.now() });
    this.#closeDoor(name);
    if (isPlanned) process.order({ kind: "leave" });
    else process.kill();
    const what = isPlanned ? "restarts, and hands over its rooms" : "was killed. Its rooms continue elsewhere";
    void announce(balancer.url, "lobby", `Process ${name} ${what}.`, signal);
  }

  #closeDoor(name: Name): void {
    this.#context.balancer.remove(name);
    this.#up.delete(name);
  }

  /** Also resolves after the time limit, and when the signal aborts. @throws Error if a process could not start */
  async #until(condition: () => boolean, withinMs: number): Promise<void> {
    const { clock, signal } = this.#context;
    await this.#wait.until(clock, () => condition() || this.#problem !== undefined, withinMs, signal);
    if (this.#problem !== undefined && !signal.aborted) throw new Error(`a process could not start: ${this.#problem}`);
  }
}

/**
 * Writes a message into a room, as a visitor's browser does. Repeats it with the same id until a process accepts it.
 *
 * @param url the address of the page
 */
async function announce(url: string, room: string, text: string, signal: AbortSignal): Promise<void> {
  const body = JSON.stringify({ room, message: { id: randomUUID(), author: "demo", text } });
  const request = { method: "POST", headers: { "content-type": "application/json" }, body, signal };
  while (!signal.aborted) {
    const isDone = await fetch(`${url}say`, request).then(
      ({ ok }) => ok,
      () => false,
    );
    if (isDone) return;
    await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
  }
}
