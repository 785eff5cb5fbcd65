import { FrameTrace } from "@rollcall/testkit";
import type { MisbehavingWorld } from "../../misbehaving/misbehaving-world.ts";
import type { Value } from "../linearizability.ts";
import { BUSY_KEYS } from "../program/keys.ts";
import type { Register } from "../program/values.ts";
import { GUARANTEES } from "../rules.ts";
import type { Database } from "./database.ts";

/** What an actor has found in a register. Each output of a ledger carries a reading. */
export interface Reading {
  readonly key: string;
  readonly register: Register;
  readonly found: Value;
  /** The reading has to reflect all writes that were confirmed before this moment. */
  readonly since: number;
}

/** A reading that has reached code outside its actor. */
export interface Sighting extends Reading {
  readonly seenAt: number;
  readonly about: string;
}

/** Why an actor writes. */
export interface Cause {
  /** The call, in the first write of its method. */
  readonly call?: number;
  /** The write that a task or a timer has read before. */
  readonly restsOn?: Value;
  /** The receiver of a send that commits with the write. */
  readonly sendsTo?: string;
  /** The write whose send has arrived. */
  readonly receives?: number;
  /** The write whose send was rejected. */
  readonly compensates?: number;
  readonly clears?: boolean;
}

/** An attempt to replace the value that was found. */
export interface Write extends Reading, Cause {
  /** The new value, which is also the moment of the write. */
  readonly id: number;
  readonly about: string;
  /** Set if the method goes on after this write: to its last write, or to how it has ended without one. */
  rest?: Write | "unfinished" | "thrown";
  /** Whether the program has done something that may commit the method early. */
  mayCommitEarly?: boolean;
}

/**
 * What the ledgers have written, and what their outputs have shown. Each write has its own number, and names the write
 * that it replaces. So one value of a register tells which writes have taken effect, and in which order.
 */
export class Journal {
  /** A hash of all writes, with their exact times. */
  readonly trace = new FrameTrace();
  readonly writes = new Map<Value, Write>();
  readonly sightings: Sighting[] = [];
  readonly #world: MisbehavingWorld;
  readonly #database: Database;
  readonly #seen = new Set<Write>();
  #moments = 0;

  constructor(world: MisbehavingWorld, database: Database) {
    this.#world = world;
    this.#database = database;
  }

  /** Counts events, so that no two of them have the same time. */
  moment(): number {
    return ++this.#moments;
  }

  write(reading: Reading, cause: Cause, host: string): Write {
    const { now } = this.#world;
    const id = this.moment();
    const about = `write ${id} to ${reading.key}/${reading.register} on ${host}`;
    const write = { ...reading, ...cause, id, about };
    this.writes.set(id, write);
    this.trace.add(now, host, reading.key, Buffer.from(about));
    this.#world.tell(`${about} replaces ${reading.found} ${JSON.stringify(cause)}`);
    return write;
  }

  /** @param output what has carried the reading, such as `a topic message` */
  see(reading: Reading, output: string): void {
    const world = this.#world;
    const { found, key, register } = reading;
    const about = `${output} at ${Math.round(world.now)} ms shows ${found} in ${key}/${register}`;
    this.sightings.push({ ...reading, seenAt: this.moment(), about });
    world.tell(about);
    const write = this.writes.get(found);
    if (write === undefined || this.#seen.has(write) || !BUSY_KEYS.includes(key)) return;
    this.#seen.add(write);
    if (this.stored(key, register).includes(write)) return;
    const rule = write.rest === "thrown" ? GUARANTEES.undoneRead : GUARANTEES.durable;
    world.violate(register === "cached" ? GUARANTEES.keptWithCache : rule, `${about}, which is not stored`);
  }

  /** The writes that have led to the value in the database, oldest first. */
  stored(key: string, register: Register): Write[] {
    const chain: Write[] = [];
    const last = this.writes.get(this.#database.read(key, register));
    for (let write = last; write !== undefined; write = this.writes.get(write.found)) chain.push(write);
    return chain.reverse();
  }
}
