import { DistributedActor, withOptions } from "@rollcall/cluster/actors";
import { type EntityHooks, type EntityRefs, entities } from "@rollcall/entities";
import {
  failureOf,
  type MisbehavingNode,
  type MisbehavingProgram,
  type MisbehavingWorld,
} from "./misbehaving-world.ts";
import { between, pick } from "./plan.ts";
import { RULES } from "./rules.ts";

const TICK_MS = 400;
/** The longest stream has this many values, and lasts 18 s. */
const MAX_TICKS = 45;
/** How long after its reader has gone a generator has to end, in milliseconds. */
const ENDS_WITHIN_MS = 2_000;

/** The node on which the generator of a key began, and whether it has ended. Each key has one stream. */
type Generators = Map<string, { readonly node: MisbehavingNode; isOpen: boolean }>;

class Ticker extends DistributedActor.with("ticks", "news") implements EntityHooks<undefined> {
  readonly #key: string;
  readonly #world: MisbehavingWorld;
  readonly #generators: Generators;
  readonly #generator: { readonly node: MisbehavingNode; isOpen: boolean };

  constructor(key: string, world: MisbehavingWorld, node: MisbehavingNode, generators: Generators) {
    super();
    this.#key = key;
    this.#world = world;
    this.#generators = generators;
    this.#generator = { node, isOpen: false };
  }

  /** Ignores its signal, so it can end only at a `yield`. */
  async *ticks(count: number): AsyncGenerator<number> {
    this.#open();
    try {
      for (let tick = 0; tick < count; tick++) {
        await this.#world.sleep(this.#generator.node, TICK_MS);
        yield tick;
      }
    } finally {
      this.#generator.isOpen = false;
    }
  }

  /** Yields one value, and then waits for an event that never comes. */
  async *news(): AsyncGenerator<number> {
    const { signal } = this.context;
    this.#open();
    try {
      yield 0;
      if (!signal.aborted) await new Promise((resolve) => signal.addEventListener("abort", resolve));
    } finally {
      this.#generator.isOpen = false;
    }
  }

  onPassivate(): undefined {
    const { isOpen, node } = this.#generator;
    if (isOpen) this.#world.violate(RULES.endsFirst, `the generator of ${this.#key} still runs on ${node.host}`);
  }

  #open(): void {
    this.#generator.isOpen = true;
    this.#generators.set(this.#key, this.#generator);
  }
}

/** Nodes read streams of entities to their end, or stop reading while the generator waits. */
export class StreamsProgram implements MisbehavingProgram {
  readonly #world: MisbehavingWorld;
  readonly #refs = new Map<MisbehavingNode, EntityRefs<Ticker>>();
  readonly #generators: Generators = new Map();
  readonly #idleMs: number;
  #streams = 0;

  constructor(world: MisbehavingWorld) {
    this.#world = world;
    this.#idleMs = pick(world.random, [3_000, 120_000]);
  }

  start(node: MisbehavingNode): void {
    const options = { actor: Ticker, idleMs: this.#idleMs };
    this.#refs.set(node, entities(node.system).host("ticker", options, this.#world, node, this.#generators));
  }

  begin(): void {
    this.#world.repeat(700, (node) => {
      const key = `ticker.${++this.#streams}`;
      void (this.#world.random() < 0.7 ? this.#readAll(node, key) : this.#readFirst(node, key));
    });
  }

  async #readAll(reader: MisbehavingNode, key: string): Promise<void> {
    const world = this.#world;
    const refs = this.#refs.get(reader) as EntityRefs<Ticker>;
    const [atMs, count] = [world.now, Math.ceil(world.random() * MAX_TICKS)];
    let received = 0;
    const read = async () => {
      for await (const _ of refs.get(key).ticks(count)) received++;
    };
    const failure = await failureOf(read());
    const owner = this.#generators.get(key)?.node;
    if (received === count || owner === undefined || world.wasPausedSince(atMs)) return;
    if (owner.leavesAt !== undefined || reader.leavesAt !== undefined) return;
    const hasMoved = refs.ownerOf(key) !== String(owner.system.cluster.self);
    const rule = hasMoved || world.now - atMs < this.#idleMs ? RULES.survivesJoin : RULES.notIdle;
    const end = failure?.message ?? "no error";
    world.violate(rule, `the stream of ${key} on ${owner.host} ended after ${received} of ${count} values: ${end}`);
  }

  async #readFirst(reader: MisbehavingNode, key: string): Promise<void> {
    const world = this.#world;
    const caller = new AbortController();
    const ticker = (this.#refs.get(reader) as EntityRefs<Ticker>).get(key);
    const values = withOptions(ticker, { signal: caller.signal }).news()[Symbol.asyncIterator]();
    if ((await failureOf(values.next())) !== undefined) return;
    const aborts = world.random() < 0.5;
    if (aborts) void failureOf(values.next());
    await world.sleep(reader, between(world.random, 10, 500));
    const atMs = world.now;
    if (aborts) caller.abort();
    else void failureOf(Promise.resolve(values.return?.(undefined)));
    await world.sleep(reader, ENDS_WITHIN_MS);
    if (!this.#generators.get(key)?.isOpen || reader.leavesAt !== undefined || world.wasPausedSince(atMs)) return;
    const how = aborts ? "an abort" : "a break";
    world.violate(RULES.endsWithReader, `the generator of ${key} still runs ${ENDS_WITHIN_MS} ms after ${how}`);
  }
}
