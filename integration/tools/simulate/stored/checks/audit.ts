import type { MisbehavingWorld } from "../../misbehaving/misbehaving-world.ts";
import { type Operation, refute, type Value } from "../linearizability.ts";
import { BUSY_KEYS, KEYS } from "../program/keys.ts";
import { REGISTERS } from "../program/values.ts";
import { GUARANTEES } from "../rules.ts";
import type { CallLog } from "./call-log.ts";
import type { Journal, Reading, Sighting, Write } from "./journal.ts";

type Place = Pick<Reading, "key" | "register">;

const isAt = (place: Place) => (other: Place) => other.key === place.key && other.register === place.register;

/** Compares the journal with the writes that have taken effect so far. */
export class Audit {
  readonly #world: MisbehavingWorld;
  readonly #journal: Journal;
  readonly #calls: CallLog;
  /** The stored writes of the busy keys. Those of one register are in order. */
  readonly #kept: ReadonlyMap<Value, Write>;

  constructor(world: MisbehavingWorld, journal: Journal, calls: CallLog) {
    this.#world = world;
    this.#journal = journal;
    this.#calls = calls;
    const kept = BUSY_KEYS.flatMap((key) => REGISTERS.flatMap((register) => journal.stored(key, register)));
    this.#kept = new Map(kept.map((write) => [write.id, write]));
  }

  /** Checks the rules that hold at any time. */
  check(): void {
    for (const sighting of this.#journal.sightings) this.#checkKept(sighting);
    for (const write of this.#kept.values()) {
      this.#checkAtomic(write);
      this.#checkBasis(write);
      this.#checkFailed(write);
    }
    this.#checkCountedOnce();
    this.#checkOrderOfSends();
    // A query that reads a field need not be linearizable.
    for (const key of KEYS) for (const register of ["head", "side"] as const) this.#checkHistory({ key, register });
  }

  /** The writes whose sends have neither taken effect nor failed. */
  openSends(): Write[] {
    const kept = [...this.#kept.values()];
    const settled = new Set(kept.map(({ compensates, receives }) => receives ?? compensates));
    return kept.filter(({ id, sendsTo }) => sendsTo !== undefined && !settled.has(id));
  }

  #checkKept(sighting: Sighting): void {
    const { about, found, key, register } = sighting;
    if (found === null || this.#kept.has(found) || !BUSY_KEYS.includes(key) || this.#showsUndone(sighting)) return;
    this.#world.violate(register === "cached" ? GUARANTEES.keptWithCache : GUARANTEES.kept, `${about}, which is lost`);
  }

  /** The journal has reported such a sighting under its own rule. */
  #showsUndone({ found }: Sighting): boolean {
    return this.#journal.writes.get(found)?.rest === "thrown" && !this.#kept.has(found);
  }

  #checkAtomic({ about, mayCommitEarly, rest }: Write): void {
    if (rest === undefined || mayCommitEarly || (typeof rest === "object" && this.#kept.has(rest.id))) return;
    const why = rest === "thrown" ? "although its method has thrown" : "without the rest of its method";
    this.#world.violate(GUARANTEES.atomic, `${about} is stored, ${why}`);
  }

  #checkBasis({ about, compensates, receives, restsOn }: Write): void {
    const basis = restsOn ?? receives ?? compensates;
    if (basis === undefined || this.#kept.has(basis)) return;
    const rule = basis === restsOn ? GUARANTEES.undoneRead : GUARANTEES.sendOnce;
    this.#world.violate(rule, `${about} is stored, and rests on write ${basis}, which is not`);
  }

  #checkFailed(write: Write): void {
    const { about, call, id, rest = write } = write;
    const failure = this.#calls.get(call)?.failure;
    if (failure === undefined) return;
    if (failure.isRefused) this.#world.violate(GUARANTEES.dropped, `${about} is stored, but call ${call} was refused`);
    if (typeof rest !== "object" || write.register === "cached") return;
    // A method can outlast the timeout of its call, and a query waits for no running method.
    const overAt = Math.max(failure.moment, rest.id);
    const denial = this.#journal.sightings
      .filter(isAt(write))
      .find(({ found, since }) => since > overAt && (found ?? 0) < id);
    if (denial === undefined) return;
    this.#world.violate(GUARANTEES.finalRead, `call ${call} has failed, and ${denial.about}, but ${about} is stored`);
  }

  #checkCountedOnce(): void {
    const effects = new Map<number, string>();
    for (const { about, call, compensates, receives } of this.#kept.values()) {
      const cause = call ?? receives ?? compensates;
      if (cause === undefined) continue;
      const rule = cause === call ? GUARANTEES.callOnce : GUARANTEES.sendOnce;
      if (effects.has(cause)) this.#world.violate(rule, `${about} repeats ${effects.get(cause)}`);
      effects.set(cause, about);
    }
  }

  #checkOrderOfSends(): void {
    const lastReceived = new Map<string, number>();
    for (const { about, key, receives } of this.#kept.values()) {
      if (receives === undefined) continue;
      const channel = `${this.#journal.writes.get(receives)?.key} ${key}`;
      const last = lastReceived.get(channel) ?? 0;
      if (last > receives) this.#world.violate(GUARANTEES.sendOnce, `${about} receives ${receives} after ${last}`);
      lastReceived.set(channel, receives);
    }
  }

  /** A write has an unknown outcome until an output shows its value. */
  #checkHistory(place: Place): void {
    const sightings = this.#journal.sightings.filter(isAt(place)).filter((each) => !this.#showsUndone(each));
    const firstSeenAt = new Map(sightings.toReversed().map(({ found, seenAt }) => [found, seenAt]));
    const reads = sightings.map(({ about, found, seenAt, since }) => ({
      about,
      found,
      beganAt: since,
      endedAt: seenAt,
    }));
    const writes = [...this.#journal.writes.values()]
      .filter(isAt(place))
      .map(({ about, clears, found, id }): Operation => {
        return { about, found, written: clears ? null : id, beganAt: id, endedAt: firstSeenAt.get(id) ?? Infinity };
      });
    const refuted = refute([...reads, ...writes]);
    if (refuted !== undefined) this.#world.violate(GUARANTEES.linearizable, `no order explains this: ${refuted.about}`);
  }
}
