import { detached } from "@rollcall/core";
import type { RecordId, StoredRecord } from "@rollcall/core/store";
import { Refusal } from "../actor-error.js";
import type { CallEnd, CellStorage } from "../calls/delivery.js";
import type { ActorStorage } from "../definition/actor-storage.js";
import type { ActorCell } from "../lifecycle/actor-cell.js";
import type { ActorServices } from "../lifecycle/actor-services.js";
import { snapshot } from "../values/snapshot.js";
import type { Waking } from "./alarm-timers.js";
import { Contents } from "./contents.js";
import { type AlarmHook, InstanceAlarms } from "./instance-alarms.js";
import type { NodeStorage } from "./node-storage.js";
import { OutputGate, Turn } from "./output-gate.js";
import { StorageHandle, type StorageRules } from "./storage-handle.js";
import type { StoreQueue } from "./store-queue.js";

/** Maximum number of responses and messages of one node that wait for one store. */
const MAX_WAITING = 100_000;

/** What the instances of one type share. */
export interface StoredType extends StorageRules {
  readonly services: ActorServices;
  readonly node: NodeStorage;
  readonly migrations: readonly ((storage: ActorStorage) => unknown)[];
  alarmsChanged(instance: StoredInstance): void;
  /** Stops the instance after its current call, without a state for the next one. */
  drop(instance: StoredInstance): void;
}

/** The storage of one running singleton or entity, as its cell, its hooks and its alarms use it. */
export class StoredInstance extends OutputGate implements CellStorage {
  readonly #type: StoredType;
  /** `NodeStorage.doubts` when the store last confirmed this instance. */
  #doubts: number;
  readonly handle: ActorStorage;
  readonly alarms: InstanceAlarms;
  readonly cell: ActorCell;

  /** @throws Error if the state cannot be read */
  constructor(type: StoredType, cell: ActorCell, actor: AlarmHook, id: RecordId, shard: number, record: StoredRecord) {
    super(id, shard, new Contents(record, type.migrations.length), record.version);
    this.cell = cell;
    this.#type = type;
    this.#doubts = type.node.doubts;
    this.alarms = new InstanceAlarms(this, type.clock);
    this.handle = new StorageHandle(this, this.alarms, type, cell.name, typeof actor.onAlarm === "function");
  }

  get name(): string {
    return this.cell.name;
  }

  get queue(): StoreQueue | undefined {
    return this.#type.queue;
  }

  get nextAlarm(): Waking | undefined {
    return this.contents.nextAlarm?.[1];
  }

  /** Runs the migrations that the values have not been through. All of them are one write. */
  async migrate(): Promise<void> {
    const { contents } = this;
    const pending = this.#type.migrations.slice(contents.migrations);
    if (pending.length === 0) return;
    // A gate without a store, so that nothing of an unfinished migration can be committed.
    const drafting = { contents, failure: undefined, write: (change: () => void) => change(), flush: async () => {} };
    const alarms = new InstanceAlarms(drafting, this.#type.clock);
    // A migration does not run again, so a new time that waited in memory for a due alarm could be lost.
    alarms.isStarting = false;
    for (const migration of pending) {
      await migration(new StorageHandle(drafting, alarms, this.#type, this.name, true));
      contents.migrated();
    }
    this.write(() => {});
  }

  arrives(): void {
    const { doubts } = this.#type.node;
    if (this.#doubts === doubts || this.queue === undefined) return;
    this.#doubts = doubts;
    this.verify();
    // Calls wait in the mailbox meanwhile, so the next instance can handle them if this one is out of date.
    const invoke = () => this.flush();
    this.cell.notify({ method: "a check of its state", isPersonal: true, bytes: 0, invoke, succeed() {}, fail() {} });
  }

  begin(end: CallEnd): Turn | null {
    const { queue } = this;
    const { mailboxSize } = this.#type.services.node.settings;
    if (queue === undefined || queue.waiting < Math.min(mailboxSize, MAX_WAITING)) return new Turn(this, end);
    if (queue.waiting < MAX_WAITING && this.waiting < mailboxSize) return new Turn(this, end);
    queue.refusals.congested++;
    const waiting =
      queue.waiting < MAX_WAITING ? `${this.waiting} responses of ${this.name}` : `${queue.waiting} responses`;
    end.fail(
      new Refusal("STORE_UNAVAILABLE", `${waiting} wait for ${queue.name}, which is too slow.`, { actor: this.name }),
    );
    return null;
  }

  pass<Value>(value: Value): Value | Promise<Value> {
    if (this.isOpen()) return value;
    const held = snapshot(value);
    return detached(() => this.flush()).then(() => held);
  }

  protected alarmsChanged(): void {
    this.#type.alarmsChanged(this);
  }

  protected drop(): void {
    this.#type.drop(this);
  }
}
