import type { Store } from "@rollcall/core/store";
import { entities } from "@rollcall/entities";
import { managementHandler } from "@rollcall/management";
import { failureOf, type MisbehavingNode, type MisbehavingProgram } from "../../misbehaving/misbehaving-world.ts";
import { pick } from "../../misbehaving/plan.ts";
import { Caller } from "./caller.ts";
import { Followers } from "./followers.ts";
import { Jobs } from "./jobs.ts";
import { BUSY_KEYS, SINGLETON, typeOf } from "./keys.ts";
import { Ledger, type Outlets, ReentrantLedger } from "./ledger.ts";
import { News } from "./news.ts";
import type { Scene } from "./scene.ts";
import { renameHead } from "./values.ts";
import { Witness } from "./witness.ts";

const PROBE_EVERY_MS = 5_000;
/** About so many nodes subscribe to the topic. */
const SUBSCRIBERS = 2;

export interface LedgersOptions {
  readonly idleMs: number;
  readonly storeOf: (node: MisbehavingNode) => Store | true;
}

/** What each node runs: it hosts and calls the ledgers, schedules the jobs, and responds to a readiness probe. */
export class LedgersProgram implements MisbehavingProgram {
  readonly scene: Scene;
  readonly followers: Followers;
  readonly #options: LedgersOptions;
  readonly #jobs: Jobs;
  readonly #callers = new Map<MisbehavingNode, Caller>();
  readonly #news = new Map<MisbehavingNode, News>();

  constructor(scene: Scene, options: LedgersOptions) {
    this.scene = scene;
    this.followers = new Followers(scene);
    this.#options = options;
    this.#jobs = new Jobs(scene.world);
  }

  start(node: MisbehavingNode): void {
    const { plan, random } = this.scene.world;
    const store = this.#options.storeOf(node);
    void this.#probe(node);
    const news = new News(this.scene, node);
    const caller = new Caller(this.scene, this.#host(node, store, news));
    this.#news.set(node, news);
    this.#callers.set(node, caller);
    this.#jobs.start(node, store);
    if (random() < SUBSCRIBERS / plan.size) void failureOf(news.listen());
    void caller.run();
  }

  begin(): void {
    const { world } = this.scene;
    world.repeat(1_000, (node) => this.#news.get(node)?.publishNumber());
    world.repeat(8_000, (node) => {
      const key = pick(world.random, BUSY_KEYS);
      void this.followers.follow(node, key, this.callerOf(node).ledger(key));
    });
  }

  callerOf(node: MisbehavingNode): Caller {
    return this.#callers.get(node) as Caller;
  }

  #host(node: MisbehavingNode, store: Store | true, news: News): Outlets {
    const { scene } = this;
    const { nodes, plan, random } = scene.world;
    const { system } = node;
    const witnesses = entities(system).host("witness", Witness, scene, node);
    const mainWitness = system.singleton.host("witness", Witness, SINGLETON, scene, node);
    const outlets: Outlets = {
      node,
      ledger: (key) => (key === SINGLETON ? singleton : (typeOf(key) === "plain" ? plain : reentrant).get(key)),
      call: (reading) => (reading.key === SINGLETON ? mainWitness : witnesses.get(reading.key)).note(reading),
      publish: (reading) => news.publish(reading),
    };
    // Two releases run side by side. Most nodes that start later have the one with the migration.
    const isNewer = random() < (nodes.length > plan.size ? 0.8 : 0.2);
    const stored = { store, retrySends: true, ...(isNewer ? { migrations: [renameHead] } : { readsUpToMigration: 1 }) };
    const options = { ...stored, idleMs: this.#options.idleMs };
    const plain = entities(system).host("plain", { ...options, actor: Ledger }, scene, outlets);
    const reentrant = entities(system).host("reentrant", { ...options, actor: ReentrantLedger }, scene, outlets);
    const singleton = system.singleton.host(SINGLETON, { ...stored, actor: Ledger }, SINGLETON, scene, outlets);
    return outlets;
  }

  /** The handler is called directly, without a socket. */
  async #probe(node: MisbehavingNode): Promise<void> {
    const { world } = this.scene;
    const handle = managementHandler(node.system, { ready: { dependency: () => !world.unready.has(node) } });
    while (world.cluster.isRunning(node.system)) {
      await handle(new Request("http://localhost/ready"));
      await world.sleep(node, PROBE_EVERY_MS);
    }
  }
}
