/** Runs each program as one entity, and notes the promises that it sees broken. */
import { AsyncResource } from "node:async_hooks";
import { EventEmitter, on } from "node:events";
import type { ClusterSystem } from "@rollcall/cluster";
import { type ActorRef, DistributedActor, startTask } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities } from "@rollcall/entities";
import fastq from "fastq";
import { StoredWorld } from "../../../support/stored-world.js";
import { type Beside, PERIODIC, type Place, type Program, type Step } from "./programs.js";

export type Rule =
  | "what was confirmed is stored"
  | "what has left the actor is stored"
  | "what is stored rests on stored values"
  | "adjacent writes are atomic"
  | "a method that throws is undone"
  | "a caller gets the outcome of its method"
  | "a reader reaches the last state"
  | "periodic work goes on";

/** In milliseconds after the start of the programs. */
const AT = { fault: 90, neighbour: 100, earlierJob: 150, steps: 200, neighbourEnds: 500, crash: 450 };
const PERIOD_MS = 30_000;
const ignore = () => {};

/** One program with all that outlives its instances. Each value is written once, so its name stands for the write. */
export class Run {
  readonly broken = new Set<Rule>();
  readonly events = new EventEmitter();
  readonly queue = fastq.promise((job: () => Promise<unknown>) => job(), 1);
  readonly program: Program;
  readonly key: string;
  writes = 0;
  rounds = 0;
  /** The values that `clear()` has deleted. */
  cleared: readonly string[] = [];

  constructor(program: Program, key: string) {
    this.program = program;
    this.key = key;
  }
}

type Role = "steps" | "earlierJob";
const QUERIES = ["query", "queryStream", "queryChanges"] as const;

class Subject extends DistributedActor.with("arm", "neighbour", "method", "stream", "changes", { queries: QUERIES }) {
  readonly #world: ProgramWorld;
  readonly #run: Run;
  readonly #system: ClusterSystem;
  #isStopped = false;

  constructor(key: string, world: ProgramWorld, system: ClusterSystem) {
    super();
    this.#world = world;
    this.#run = world.runs[Number(key)] as Run;
    this.#system = system;
  }

  override onWritesUndone(): void {}

  override onStart(): void {
    for (const [role, place] of rolesOf(this.#run.program)) {
      const work = async () => this.#isStopped || (await this.#work(role));
      const pauseMs = () => this.#world.untilNext(AT[role]);
      const poll = () => this.#isStopped || this.context.clock.schedule(pauseMs(), () => work().then(poll));
      const loop = async () => {
        while (!this.#isStopped) await this.#sleep(pauseMs()).then(work);
      };
      // As in Node.js, all ticks of an interval run in the one context in which the interval was set.
      const tick = AsyncResource.bind(() => void work().catch(ignore));
      const interval = () => this.#isStopped || void this.#sleep(pauseMs()).then(tick).then(interval);
      if (place === "context.clock") poll();
      if (place === "setInterval") interval();
      if (place === "loop") loop().catch(ignore);
      if (place === "listener") this.#run.events.once(role, () => work().catch(ignore));
    }
  }

  override onStop(): void {
    this.#isStopped = true;
  }

  arm(role?: Role, place?: Place): void {
    const { storage } = this.context;
    if (role && place === "task") startTask(storage, role);
    if (role && place === "alarm") storage.setAlarm(role, this.context.now() + this.#world.until(AT[role]));
  }

  async neighbour(): Promise<void> {
    const [{ storage }, { events, program }] = [this.context, this.#run];
    if (program.beside === "clears") {
      this.#run.cleared = storage.names();
      storage.clear();
    }
    storage.set("order", []);
    events.emit("change", ["order"]);
    if (program.job?.behind === "method") void this.#work("earlierJob");
    await this.#sleep(AT.neighbourEnds - AT.neighbour);
    if (program.beside === "throws") throw new Error("sold out");
  }

  async onTask(role: string): Promise<void> {
    await this.#sleep(this.#world.until(AT[role as Role]));
    await this.#work(role as Role);
  }

  onAlarm(role: string): Promise<string[]> {
    return this.#work(role as Role);
  }

  method(role: Role): Promise<string[]> {
    return this.#work(role);
  }

  query(role: Role): Promise<string[]> {
    return this.#work(role);
  }

  async *stream(role: Role): AsyncGenerator<string[]> {
    await this.#sleep(this.#world.until(AT[role]));
    yield await this.#work(role);
  }

  async *queryStream(role: Role): AsyncGenerator<string[]> {
    yield* this.stream(role);
  }

  /** Yields the order now and after each change: as the storage has it, or as the event has it. */
  async *changes(source: "storage" | "event"): AsyncGenerator<string[]> {
    const events = on(this.#run.events, "change", { signal: this.context.signal });
    yield this.#readOrder();
    for await (const [order] of events) yield source === "event" ? order : this.#readOrder();
  }

  async *queryChanges(source: "storage" | "event"): AsyncGenerator<string[]> {
    yield* this.changes(source);
  }

  /** @returns the names of the values that the work has read or written */
  async #work(role: Role): Promise<string[]> {
    const { program, queue } = this.#run;
    const { isReentrant, job, place, steps } = program;
    const known: string[] = [];
    if (role === "earlierJob") {
      // A method waits in the mailbox until the neighbour has ended.
      await queue.push(() => this.#sleep(place === "method" && !isReentrant ? 450 : 150));
      return this.#sleep(100).then(() => known);
    }
    const take = async (some: readonly Step[]) => {
      for (const step of some) await this.#take(step, known);
    };
    await take(steps.slice(0, steps.length - (job?.steps.length ?? 0)));
    if (job !== undefined) {
      const rest = () => take(job.steps);
      await queue.push(job.isBound ? AsyncResource.bind(rest) : rest);
    }
    this.#run.rounds++;
    return known;
  }

  async #take(step: Step, known: string[]): Promise<void> {
    const [{ storage }, run] = [this.context, this.#run];
    if (step === "reads") known.push(...this.#readOrder());
    // The wait also outlasts a commit that fails, and so the instance.
    if (step === "waits") await this.#sleep(run.program.beside === "fails to commit" ? 6_000 : 600);
    if (step === "calls") await this.#world.witnessOn(this.#system).see(run.key, known);
    if (step === "flushes") {
      await storage.flush();
      this.#world.check(run, known, "what was confirmed is stored");
    }
    if (step !== "writes") return;
    const [left, right] = [`left ${++run.writes}`, `right ${run.writes}`];
    storage.set(left, known);
    storage.set(right, run.program.steps.includes("reads") ? this.#readOrder() : []);
    known.push(left, right);
  }

  #readOrder(): string[] {
    return this.context.storage.get("order") === undefined ? [] : ["order"];
  }

  /** Never ends after a crash. */
  #sleep(ms: number): Promise<void> {
    return sleep(this.#world.clockOf(this.#system), ms);
  }
}

class Witness extends DistributedActor.with("see") {
  readonly #world: ProgramWorld;

  constructor(world: ProgramWorld) {
    super();
    this.#world = world;
  }

  see(key: string, known: string[]): void {
    this.#world.check(this.#world.runs[Number(key)] as Run, known, "what has left the actor is stored");
  }
}

function rolesOf({ job, place }: Program): [Role, Place][] {
  const own: [Role, Place] = ["steps", place];
  return job === undefined || job.behind === "method" ? [own] : [own, ["earlierJob", job.behind]];
}

async function readEach(stream: AsyncIterable<string[]>, see: (names: string[]) => void): Promise<void> {
  for await (const names of stream) see(names);
}

const typeOf = (isReentrant: boolean) => (isReentrant ? "reentrant" : "plain");

export class ProgramWorld extends StoredWorld {
  readonly runs: readonly Run[];
  readonly #witnesses = new Map<ClusterSystem, ActorRef<Witness>>();
  #subject!: (run: Run) => ActorRef<Subject>;
  #beginsAt = 0;
  #isOver = false;

  constructor(programs: Iterable<Program>) {
    super({}, { configure: ({ actors }) => void Object.assign(actors, { maxBackgroundTasks: 10_000 }) });
    this.runs = Array.from(programs, (program, at) => new Run(program, String(at)));
  }

  until(ms: number): number {
    return Math.max(0, this.#beginsAt + ms - this.clock.now());
  }

  untilNext(ms: number): number {
    return PERIOD_MS - (Math.round(this.clock.now() + PERIOD_MS - this.#beginsAt - ms) % PERIOD_MS);
  }

  witnessOn(system: ClusterSystem): ActorRef<Witness> {
    return this.#witnesses.get(system) as ActorRef<Witness>;
  }

  /** The rule is broken unless the database has these values now. */
  check(run: Run, names: readonly string[], rule: Rule): void {
    const stored = this.#valuesOf(run);
    if (names.some((name) => !(name in stored) && !run.cleared.includes(name))) run.broken.add(rule);
  }

  /** @param follows what a stream of the program's place yields for a further reader, which reopens that stream */
  async play(beside: Beside, follows?: "storage" | "event"): Promise<void> {
    const system = await this.#hostOn(await this.start());
    this.#beginsAt = this.clock.now() + 2_000;
    await this.clock.settle(Promise.all(this.runs.map((run) => this.#begin(run))));
    const readers = this.runs.map((run) => follows && this.#follow(run, follows));
    await this.clock.advance(this.until(AT.fault));
    if (beside === "fails to commit") this.store.fail();
    await this.clock.advance(this.until(AT.crash));
    if (beside === "crashes") {
      for (const run of this.runs) Object.assign(run, { queue: new Run(run.program, run.key).queue });
      await this.#hostOn(await this.restart(system));
    }
    await this.clock.advance(this.until(8_000));
    this.store.recover();
    await this.clock.advance(this.until(PERIOD_MS - 5_000));
    await this.clock.settle(Promise.all(this.runs.map((run) => this.#subject(run).arm())));
    for (const run of this.runs) run.rounds = 0;
    await this.clock.advance(this.until(PERIOD_MS + 8_000));
    this.#isOver = true;
    for (const [at, run] of this.runs.entries()) this.#judge(run, readers[at]);
    await this.kill(this.running[0] as ClusterSystem);
  }

  async #hostOn(system: ClusterSystem): Promise<ClusterSystem> {
    const spec = { actor: Subject, store: this.storeOf(system) };
    const host = (reentrant: boolean) => entities(system).host(typeOf(reentrant), { ...spec, reentrant }, this, system);
    const [plain, reentrant] = [host(false), host(true)];
    this.#subject = ({ key, program }) => (program.isReentrant ? reentrant : plain).get(key);
    this.#witnesses.set(system, system.spawn(Witness, this));
    await this.clock.advance(2_000);
    return system;
  }

  async #begin(run: Run): Promise<void> {
    const subject = this.#subject(run);
    const at = (ms: number, act: () => unknown) => void sleep(this.clock, this.until(ms)).then(act).catch(ignore);
    const left = (names: string[]) => this.check(run, names, "what has left the actor is stored");
    const confirmed = (names: string[]) => this.check(run, names, "what was confirmed is stored");
    for (const [role, place] of rolesOf(run.program)) {
      await subject.arm(role, place);
      if (place === "method") at(AT[role], () => subject.method(role).then(confirmed));
      if (place === "query") at(AT[role], () => subject.query(role).then(left));
      if (place === "listener") at(AT[role], () => run.events.emit(role));
      if (place === "stream") at(0, () => readEach(subject.stream(role), left));
      if (place === "query stream") at(0, () => readEach(subject.queryStream(role), left));
    }
    const failed = (error: Error) => {
      const { beside } = run.program;
      if (beside === "crashes" || beside === "fails to commit" || error.message.includes("sold out")) return;
      run.broken.add("a caller gets the outcome of its method");
    };
    at(AT.neighbour, () => subject.neighbour().then(() => confirmed(["order"]), failed));
  }

  #follow(run: Run, source: "storage" | "event"): string[][] {
    const seen: string[][] = [];
    const see = (names: string[]) => {
      seen.push(names);
      this.check(run, names, "what has left the actor is stored");
    };
    const read = async () => {
      const method = run.program.place === "stream" ? "changes" : "queryChanges";
      for (; !this.#isOver; await sleep(this.clock, 1_000))
        await readEach(this.#subject(run)[method](source), see).catch(ignore);
    };
    void read();
    return seen;
  }

  #judge(run: Run, seen: string[][] | undefined): void {
    const { broken, program } = run;
    const stored = this.#valuesOf(run);
    this.check(run, Object.values(stored).flat(), "what is stored rests on stored values");
    for (let write = 1; write <= run.writes; write++)
      if (`left ${write}` in stored !== `right ${write}` in stored) broken.add("adjacent writes are atomic");
    if (program.beside === "throws" && "order" in stored) broken.add("a method that throws is undone");
    if (PERIODIC.some((place) => place === program.place) && run.rounds === 0) broken.add("periodic work goes on");
    if (seen && seen.at(-1)?.includes("order") !== "order" in stored) broken.add("a reader reaches the last state");
  }

  #valuesOf({ key, program }: Run): Record<string, string[]> {
    const state = this.store.read({ collection: `simulated/${typeOf(program.isReentrant)}`, key })?.state;
    return state == null ? {} : JSON.parse(state).values;
  }
}
