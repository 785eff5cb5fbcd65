import { DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { type EntityRefs, entities } from "@rollcall/entities";
import {
  failureOf,
  type MisbehavingNode,
  type MisbehavingProgram,
  type MisbehavingWorld,
} from "./misbehaving-world.ts";
import { between } from "./plan.ts";
import { RULES } from "./rules.ts";

const BURST = 100;
const WORK_MS = 50;
/** How long the news that a caller has given up may travel, in milliseconds. */
const NEWS_MS = 500;

/** An entity that is slower than its callers. */
class Stock extends DistributedActor.with("reserve") {
  readonly #work: (call: number) => Promise<void>;

  constructor(key: string, work: (key: string, call: number) => Promise<void>) {
    super();
    this.#work = (call) => work(key, call);
  }

  async reserve(call: number): Promise<void> {
    await this.#work(call);
  }
}

/** Nodes make bursts of calls, most of which they abort or let time out. */
export class BurstsProgram implements MisbehavingProgram {
  readonly #world: MisbehavingWorld;
  readonly #refs = new Map<MisbehavingNode, EntityRefs<Stock>>();
  readonly #givenUp = new Map<number, { readonly atMs: number; readonly how: string }>();
  #calls = 0;

  constructor(world: MisbehavingWorld) {
    this.#world = world;
  }

  start(node: MisbehavingNode): void {
    const work = (key: string, call: number) => {
      this.#begun(key, call);
      return this.#world.sleep(node, WORK_MS);
    };
    this.#refs.set(node, entities(node.system).host("stock", Stock, work));
  }

  begin(): void {
    this.#world.repeat(6_000, (node) => this.#burst(node));
  }

  #burst(node: MisbehavingNode): void {
    const world = this.#world;
    const stock = (this.#refs.get(node) as EntityRefs<Stock>).get(`stock.${Math.floor(world.random() * 5)}`);
    const patienceMs = Math.round(between(world.random, 100, 1_500));
    const aborts = world.random() < 0.5;
    for (let count = 0; count < BURST; count++) {
      const call = ++this.#calls;
      const caller = new AbortController();
      if (aborts) void world.sleep(node, patienceMs).then(() => caller.abort());
      const options = aborts ? { signal: caller.signal } : { timeoutMs: patienceMs };
      void failureOf(withOptions(stock, options).reserve(call)).then((failure) => {
        const isGivenUp = failure !== undefined && (caller.signal.aborted || failure.code === "TIMED_OUT");
        if (!isGivenUp || node.leavesAt !== undefined) return;
        this.#givenUp.set(call, { atMs: world.now, how: aborts ? "was aborted" : "had timed out" });
      });
    }
  }

  #begun(key: string, call: number): void {
    const world = this.#world;
    const givenUp = this.#givenUp.get(call);
    if (givenUp === undefined || world.now - givenUp.atMs <= NEWS_MS || world.wasPausedSince(givenUp.atMs)) return;
    const lateMs = Math.round(world.now - givenUp.atMs);
    world.violate(RULES.givenUp, `${key} began call ${call} ${lateMs} ms after it ${givenUp.how}`);
  }
}
