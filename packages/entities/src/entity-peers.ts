import type { ActorServices } from "@rollcall/cluster/extension";
import { integer, lacks, list, type OwnershipMessage, text } from "@rollcall/cluster/internal";

/** Topic of the messages about owners. */
const TOPIC = "$entities";
/** Numbers that stand for one claim, one grant, and the floor of one grant. */
const CLAIM = 4;
const GRANT = 5;
const FLOOR = 2;

const RESOLVED = Promise.resolve();

type ShardMessages = [shard: number, message: OwnershipMessage][];
/** The messages of many shards to one node, in lists of numbers. All claims of one turn have the same view. */
type Batch = [type: string, view: string, claims: number[], grants: number[], floors: number[]];

export interface EntityPeersListener {
  readonly receive: (from: string, type: string, messages: ShardMessages) => void;
  /** The calls of a node are in order again, after the owner of the shard has refused some. */
  readonly resume: (from: string, type: string, shard: number) => void;
  /** Other members use entities now. */
  readonly changed: () => void;
}

/** The members that use entities, and the messages about shards between them. */
export class EntityPeers {
  readonly #services: ActorServices;
  readonly #listener: EntityPeersListener;
  readonly #sendWire: (to: string, message: unknown) => boolean;
  /** Members that do not use entities. They own none, and do not answer. */
  readonly #absent = new Set<string>();
  /** Messages of this turn by node and type. */
  readonly #batches = new Map<string, Map<string, Batch>>();

  constructor(services: ActorServices, listener: EntityPeersListener) {
    this.#services = services;
    this.#listener = listener;
    const noteAbsent = (nodeId: string) => {
      if (this.#absent.size < this.#absent.add(nodeId).size) listener.changed();
    };
    this.#sendWire = services.connect(TOPIC, {
      receive: (from, wire) => {
        if (this.#absent.delete(from)) listener.changed();
        const [type, ...rest] = list(wire);
        if (rest.length === 1) listener.resume(from, text(type), integer(rest[0]));
        else listener.receive(from, text(type), readBatch(rest));
      },
      connected: (nodeId) => {
        if (lacks(services.node.minorVersion(nodeId), "entities")) noteAbsent(nodeId);
      },
      absent: noteAbsent,
      gone: (nodeId) => this.#absent.delete(nodeId),
    });
  }

  readonly usesEntities = (nodeId: string): boolean => !this.#absent.has(nodeId);

  /** False for a member of an older release that uses entities. */
  isCurrent(nodeId: string): boolean {
    return this.#absent.has(nodeId) || !lacks(this.#services.node.minorVersion(nodeId), "shardQueries");
  }

  readonly areCurrent = (): boolean => {
    const { members, standing } = this.#services.node;
    return [...members()].every(({ node }) => standing(node.id) !== "member" || this.isCurrent(node.id));
  };

  /** Sends the message of a shard together with the others of this turn. */
  readonly send = (to: string, type: string, shard: number, message: OwnershipMessage): void => {
    if (this.#batches.size === 0) void RESOLVED.then(() => this.#sendBatches());
    const batch = this.#batches.get(to)?.get(type) ?? this.#beginBatch(to, type);
    const [, , claims, grants, floors] = batch;
    if (message.kind === "claim") {
      batch[1] = message.view;
      claims.push(shard, message.claim, message.generation, Number(message.active));
      return;
    }
    grants.push(shard, message.claim, message.generation, message.holds ?? -1, message.moves);
    if (message.floor !== undefined) floors.push(shard, message.floor);
  };

  /** See {@link EntityPeersListener.resume}. */
  resume(to: string, type: string, shard: number): void {
    if (to === this.#services.node.self.id) this.#listener.resume(to, type, shard);
    else this.#sendWire(to, [type, shard]);
  }

  #beginBatch(to: string, type: string): Batch {
    const batch: Batch = [type, "", [], [], []];
    this.#batches.set(to, (this.#batches.get(to) ?? new Map<string, Batch>()).set(type, batch));
    return batch;
  }

  #sendBatches(): void {
    const batches = [...this.#batches];
    this.#batches.clear();
    // The machines repeat claims that get no grant.
    for (const [to, types] of batches) for (const batch of types.values()) this.#sendWire(to, batch);
  }
}

/** @throws Error if the value is not a valid batch */
function readBatch([view, claims, grants, floors = []]: readonly unknown[]): ShardMessages {
  const messages: ShardMessages = [];
  for (const [shard, claim, generation, active] of rows(claims, CLAIM)) {
    messages.push([shard, { kind: "claim", claim, generation, active: active === 1, view: text(view) }]);
  }
  const floorOf = new Map([...rows(floors, FLOOR)].map(([shard, floor]) => [shard, floor]));
  for (const [shard, claim, generation, held, moves] of rows(grants, GRANT)) {
    const holds = held < 0 ? undefined : held;
    messages.push([shard, { kind: "grant", claim, generation, holds, moves, floor: floorOf.get(shard) }]);
  }
  return messages;
}

type Row = [number, number, number, number, number];

function* rows(wire: unknown, size: number): IterableIterator<Row> {
  const numbers = list(wire);
  for (let at = 0; at + size <= numbers.length; at += size) {
    yield numbers.slice(at, at + size).map((number) => integer(number, -1)) as Row;
  }
}
