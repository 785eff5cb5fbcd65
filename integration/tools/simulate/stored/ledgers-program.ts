import { type ActorRef, DistributedActor } from "@rollcall/cluster/actors";
import type { Store } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import type { SimulatedStore } from "@rollcall/testkit";
import { topic } from "@rollcall/topics";
import {
  failureOf,
  type MisbehavingNode,
  type MisbehavingProgram,
  type MisbehavingWorld,
} from "../misbehaving/misbehaving-world.ts";
import { between, pick } from "../misbehaving/plan.ts";
import { STORE_RULES } from "../misbehaving/rules.ts";
import { Ledger, REFUSAL, ReentrantLedger, type Surroundings } from "./ledger.ts";
import { WriteHistory } from "./write-history.ts";

const SINGLETON = "main";
const KEYS = ["plain", "reentrant"].flatMap((type) => Array.from({ length: 6 }, (_, number) => `${type}.${number}`));
const ACTORS = [SINGLETON, ...KEYS];
/** Only these are cleared, so that the others have to keep every entry. */
const WIPED = /\.[01]$/;
/** At rest, each actor gets this many calls, two seconds apart. One of them has to write. */
const ATTEMPTS = 5;

/** An entity without a store, which ledgers call. */
class Witness extends DistributedActor.with("note") {
  readonly #history: WriteHistory;

  constructor(_key: string, history: WriteHistory) {
    super();
    this.#history = history;
  }

  note(entry: number): void {
    this.#history.seen(entry, "a call to another actor");
  }
}

/** All nodes host and call ledgers that have a store, and have a job with that store. */
export class LedgersProgram implements MisbehavingProgram {
  readonly history: WriteHistory;
  readonly #world: MisbehavingWorld;
  readonly #store: SimulatedStore;
  readonly #storeOf: (node: MisbehavingNode) => Store;
  readonly #refs = new Map<MisbehavingNode, (name: string) => ActorRef<Ledger>>();
  /** The host that has run each time of the job. */
  readonly #runs = new Map<number, string>();
  readonly #idleMs: number;

  constructor(world: MisbehavingWorld, store: SimulatedStore, storeOf: (node: MisbehavingNode) => Store) {
    this.#world = world;
    this.#store = store;
    this.#storeOf = storeOf;
    this.history = new WriteHistory(world, store);
    this.#idleMs = pick(world.random, [500, 3_000, 120_000]);
  }

  start(node: MisbehavingNode): void {
    const { history } = this;
    const { host, system } = node;
    const world = this.#world;
    const store = this.#storeOf(node);
    const witnesses = entities(system).host("witness", Witness, history);
    const news = topic<number>(system, "entries");
    const around: Surroundings = {
      world,
      node,
      history,
      call: (entry) => witnesses.get(`${entry % 5}`).note(entry),
      publish: (entry) => news.publish(entry),
    };
    const options = { store, idleMs: this.#idleMs };
    const plain = entities(system).host("plain", { ...options, actor: Ledger }, around);
    const reentrant = entities(system).host("reentrant", { ...options, actor: ReentrantLedger }, around);
    const singleton = system.singleton.host(SINGLETON, { actor: Ledger, store }, SINGLETON, around);
    this.#refs.set(node, (name) =>
      name === SINGLETON ? singleton : (name.startsWith("plain") ? plain : reentrant).get(name),
    );
    const listen = async () => {
      for await (const event of news.subscribe()) if ("value" in event) history.seen(event.value, "a topic message");
    };
    void failureOf(listen());
    schedule(system, "closing", "*/5 * * * * *", ({ scheduledAt }) => this.#ran(scheduledAt, host), { store });
  }

  begin(): void {
    const { cluster, random } = this.#world;
    // A node of an earlier release loads records without asking their owners.
    this.#world.repeat(5_000, () => {
      const key = pick(random, KEYS);
      void failureOf(this.#store.connect().claim([{ collection: `simulated/${key.split(".")[0]}`, key }]));
    });
    // Bursts of calls to one actor, so that calls run while a commit is on its way.
    this.#world.repeat(300, (node) => {
      const name = pick(random, ACTORS);
      for (let left = pick(random, [1, 2, 6]); left > 0; left--) {
        cluster.clockOf(node.system).schedule(between(random, 0, 15), () => void this.#call(node, name));
      }
    });
  }

  /** Comes after a time without calls, in which only alarms have started the actors. */
  async checkAtRest(): Promise<void> {
    const world = this.#world;
    this.history.checkAtRest();
    const refused = new Map(ACTORS.map((name) => [name, "no response"]));
    for (let attempt = 0; attempt < ATTEMPTS && refused.size > 0; attempt++) {
      for (const name of refused.keys()) {
        const added = this.#ref(pick(world.random, world.active), name).add();
        void failureOf(added.then((entry) => this.history.seen(entry, "a response"))).then((failure) => {
          if (failure === undefined) refused.delete(name);
          else if (refused.has(name)) refused.set(name, failure.message);
        });
      }
      await world.cluster.clock.advance(2_000);
    }
    const [first] = refused;
    if (first) world.violate(STORE_RULES.writable, `${refused.size} actors cannot write, such as ${first.join(": ")}`);
    this.history.checkAtRest();
  }

  async #call(node: MisbehavingNode, name: string): Promise<void> {
    const { history } = this;
    const { random } = this.#world;
    const ledger = this.#ref(node, name);
    const [flag, alarm] = [random() < 0.5, pick(random, ["a", "b"])];
    const stream = async () => {
      for await (const entry of ledger.stream()) history.seen(entry, "a value of a stream");
      return undefined;
    };
    const wipe = async () => void history.cleared(await ledger.wipe());
    const call = pick<() => Promise<number | undefined>>(random, [
      () => ledger.add(),
      () => ledger.addSlowly(flag),
      () => ledger.last(),
      () => (flag ? ledger.refuse(random() < 0.3) : ledger.refuseLater()),
      () => ledger.tell("call", flag),
      () => ledger.tell("publish", flag),
      () => ledger.remind(alarm),
      () => (flag ? ledger.remind(alarm) : ledger.cancel(alarm)),
      () => (flag ? stream() : ledger.add()),
      () => (flag && WIPED.test(name) ? wipe() : random() < 0.3 && name !== SINGLETON ? ledger.rest() : ledger.last()),
    ]);
    const failure = await failureOf(call().then((entry) => history.seen(entry, "a response")));
    const read = REFUSAL.exec(failure?.message ?? "")?.[1];
    if (read !== undefined) history.seen(Number(read), "the error of a method");
  }

  #ref(node: MisbehavingNode, name: string): ActorRef<Ledger> {
    return (this.#refs.get(node) as (name: string) => ActorRef<Ledger>)(name);
  }

  #ran(scheduledAt: Date, host: string): void {
    this.#world.tell(`${host} runs the job of ${scheduledAt.toISOString()}`);
    const first = this.#runs.get(scheduledAt.getTime());
    this.#runs.set(scheduledAt.getTime(), host);
    if (first === undefined) return;
    this.#world.violate(STORE_RULES.jobOnce, `${scheduledAt.toISOString()} ran on ${first}, and again on ${host}`);
  }
}
