import { DistributedActor, isActorError } from "@rollcall/cluster/actors";
import { type EntityRefs, entities } from "@rollcall/entities";
import {
  failureOf,
  type MisbehavingNode,
  type MisbehavingProgram,
  type MisbehavingWorld,
} from "./misbehaving-world.ts";
import { between, pick } from "./plan.ts";
import { RULES } from "./rules.ts";

const KEYS = Array.from({ length: 40 }, (_, number) => `account.${number}`);
/** At rest, each key gets this many calls, two seconds apart. One of them has to write. */
const ATTEMPTS = 5;

/** The two statements of the page on fencing. */
export class FencedStorage {
  readonly #world: MisbehavingWorld;
  readonly #rows = new Map<string, { readonly fence: number; readonly loads: number }>();

  constructor(world: MisbehavingWorld) {
    this.#world = world;
  }

  /**
   * Raises the fence of a row.
   *
   * @returns the number of loads so far
   * @throws Error if the row has a higher fence, or the owner has none
   */
  load(key: string, owner: { readonly fence: number }): number {
    const fence = this.#fenceOf(key, owner);
    const row = this.#rows.get(key) ?? { fence, loads: 0 };
    if (row.fence > fence) throw new Error(`the storage has the fence ${row.fence}, and refuses ${fence}`);
    this.#rows.set(key, { fence, loads: row.loads + 1 });
    return row.loads + 1;
  }

  accepts(key: string, loads: number): boolean {
    return this.#rows.get(key)?.loads === loads;
  }

  #fenceOf(key: string, owner: { readonly fence: number }): number {
    try {
      return owner.fence;
    } catch (error) {
      const isMissing = isActorError(error) && error.code === "NO_FENCE";
      if (isMissing && this.#world.plan.isPlanned) this.#world.violate(RULES.hasFence, `${key}: ${error.message}`);
      throw error;
    }
  }
}

/** An entity that stores as the page on fencing says. */
class Account extends DistributedActor.with("pay") {
  readonly #key: string;
  readonly #storage: FencedStorage;
  readonly #roundTrip: () => Promise<void>;
  #loads = 0;

  constructor(key: string, storage: FencedStorage, roundTrip: () => Promise<void>) {
    super();
    this.#key = key;
    this.#storage = storage;
    this.#roundTrip = roundTrip;
  }

  async onActivate(): Promise<void> {
    this.#loads = this.#storage.load(this.#key, this.context);
    await this.#roundTrip();
  }

  async pay(): Promise<void> {
    await this.#roundTrip();
    if (this.#storage.accepts(this.#key, this.#loads)) return;
    void this.context.stop();
    throw new Error(`${this.#key} has a newer instance`);
  }
}

/** Nodes on all sides of a partition write to a storage that compares fences. */
export class StorageProgram implements MisbehavingProgram {
  readonly #world: MisbehavingWorld;
  readonly #storage: FencedStorage;
  readonly #refs = new Map<MisbehavingNode, EntityRefs<Account>>();

  constructor(world: MisbehavingWorld) {
    this.#world = world;
    this.#storage = new FencedStorage(world);
  }

  start(node: MisbehavingNode): void {
    const roundTrip = () => this.#world.sleep(node, between(this.#world.random, 1, 10));
    this.#refs.set(node, entities(node.system).host("account", Account, this.#storage, roundTrip));
  }

  begin(): void {
    this.#world.repeat(250, (node) => void failureOf(this.#pay(node, pick(this.#world.random, KEYS))));
  }

  async checkAtRest(): Promise<void> {
    const world = this.#world;
    const refused = new Map(KEYS.map((key) => [key, "no response"]));
    for (let attempt = 0; attempt < ATTEMPTS && refused.size > 0; attempt++) {
      for (const key of refused.keys()) {
        void failureOf(this.#pay(pick(world.random, world.active), key)).then((failure) => {
          if (failure === undefined) refused.delete(key);
          else if (refused.has(key)) refused.set(key, failure.message);
        });
      }
      await world.cluster.clock.advance(2_000);
    }
    const [first] = refused;
    if (first) world.violate(RULES.writable, `${refused.size} keys cannot write, such as ${first.join(": ")}`);
  }

  #pay(node: MisbehavingNode, key: string): Promise<void> {
    return (this.#refs.get(node) as EntityRefs<Account>).get(key).pay();
  }
}
