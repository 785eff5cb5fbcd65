/** One entry: a key that a node has said to be present. */
export interface Present<Meta = unknown> {
  readonly key: string;
  readonly meta: Meta;
  /** The id of the node. */
  readonly node: string;
}

export interface PresenceChange<Meta = unknown> extends Present<Meta> {
  readonly change: "joined" | "left";
  /** How often the key is present now: 1 when it has come, 0 when it has gone. */
  readonly count: number;
}

/** An entry has a new meta. */
export interface PresenceUpdate<Meta = unknown> extends Present<Meta> {
  readonly change: "updated";
  /** How often the key is present. */
  readonly count: number;
}

export interface Entry {
  /** The first number that its node gave the entry. */
  readonly id: number;
  /** Rises with each update. */
  readonly number: number;
  /** The encoded size, at most. 0 for entries of other nodes. */
  readonly bytes: number;
  readonly present: Present;
}

/** The entries of all nodes under one name, by node and by key. */
export class PresenceTable {
  readonly #onChange: (change: PresenceChange | PresenceUpdate) => void;
  readonly #byNode = new Map<string, Map<number, Entry>>();
  readonly #byKey = new Map<string, Set<Present>>();

  constructor(onChange: (change: PresenceChange | PresenceUpdate) => void) {
    this.#onChange = onChange;
  }

  /** Number of different keys. */
  get count(): number {
    return this.#byKey.size;
  }

  /** The ids of the nodes with entries. */
  get nodes(): string[] {
    return [...this.#byNode.keys()];
  }

  has(key: string): boolean {
    return this.#byKey.has(key);
  }

  get(key: string): Present[] {
    return [...(this.#byKey.get(key) ?? [])];
  }

  list(): Present[] {
    return this.nodes.flatMap((node) => this.of(node).map(({ present }) => present));
  }

  of(node: string): Entry[] {
    return [...(this.#byNode.get(node)?.values() ?? [])];
  }

  find(node: string, id: number): Entry | undefined {
    return this.#byNode.get(node)?.get(id);
  }

  /** Adds or updates an entry, unless it is known with this number or a later one. */
  set(entry: Entry): void {
    const { id, number, present } = entry;
    const { key, node } = present;
    const before = this.find(node, id);
    if (before !== undefined && before.number >= number) return;
    this.#byNode.getOrInsertComputed(node, () => new Map()).set(id, entry);
    const ofKey = this.#byKey.getOrInsertComputed(key, () => new Set<Present>());
    if (before !== undefined) ofKey.delete(before.present);
    ofKey.add(present);
    this.#onChange({ ...present, change: before === undefined ? "joined" : "updated", count: ofKey.size });
  }

  delete(node: string, id: number): void {
    const entries = this.#byNode.get(node);
    const entry = entries?.get(id);
    if (entries === undefined || entry === undefined) return;
    entries.delete(id);
    if (entries.size === 0) this.#byNode.delete(node);
    const { present } = entry;
    const ofKey = this.#byKey.get(present.key) as Set<Present>;
    ofKey.delete(present);
    if (ofKey.size === 0) this.#byKey.delete(present.key);
    this.#onChange({ ...present, change: "left", count: ofKey.size });
  }

  /** Sets all entries of a node. */
  replace(node: string, entries: readonly Entry[]): void {
    const ids = new Set(entries.map(({ id }) => id));
    for (const { id } of this.of(node)) if (!ids.has(id)) this.delete(node, id);
    for (const entry of entries) this.set(entry);
  }
}
