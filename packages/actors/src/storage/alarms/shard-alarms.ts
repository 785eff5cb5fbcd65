import type { StoredAlarm } from "@rollcall/core/store";

/** The alarms of a shard's actors by the name of the actor, as they travel to the next owner in a planned move. */
export type PackedAlarms = ReadonlyMap<string, readonly StoredAlarm[]>;

/** Keeps the alarms of one shard's actors in memory, for a type that has no store. */
export class ShardAlarms {
  /** The alarms by the name of their actor. Created only when needed, because a type has many shards. */
  #byActor: Map<string, readonly StoredAlarm[]> | undefined;
  /** No alarm of the shard is earlier than this time, so `due` can skip its search until then. */
  #earliest = 0;

  /** The alarms to hand over to the next owner of the shard. Undefined if there are none. */
  get packed(): PackedAlarms | undefined {
    return this.#byActor?.size ? this.#byActor : undefined;
  }

  of(name: string): readonly StoredAlarm[] | undefined {
    return this.#byActor?.get(name);
  }

  set(name: string, alarms: readonly StoredAlarm[]): void {
    this.#byActor ??= new Map();
    if (alarms.length === 0) this.#byActor.delete(name);
    else this.#byActor.set(name, alarms);
    for (const { at } of alarms) this.#earliest = Math.min(this.#earliest, at);
  }

  load(packed: PackedAlarms | undefined): void {
    this.#byActor = packed && new Map(packed);
    this.#earliest = 0;
  }

  /** Calls `found` for each actor that has an alarm at or before `until`, with the time of its earliest alarm. */
  due(until: number, found: (name: string, at: number) => void): void {
    if (this.#earliest > until) return;
    this.#earliest = Infinity;
    for (const [name, alarms] of this.#byActor ?? []) {
      const first = Math.min(...alarms.map(({ at }) => at));
      this.#earliest = Math.min(this.#earliest, first);
      if (first <= until) found(name, first);
    }
  }
}
