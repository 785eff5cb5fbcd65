import { Rotation } from "./rotation.js";
import { ZonePreference } from "./zone-preference.js";

/** Envoy's overprovisioning factor: working instances take over calls of ejected ones up to this many times their share. */
const OVERPROVISIONING = 2;
/** A zone is overloaded if its instances have `times` as many calls in flight as the others, and `plus` more. */
const SPILL = { times: 2, plus: 8 };

/** The candidates of one priority, in the client's zone or outside it. Only those that work take turns. */
export class Locality extends Rotation {
  readonly alone: readonly Rotation[] = [this];
  ejected = 0;
  readonly level: Level;

  constructor(level: Level) {
    super();
    this.level = level;
  }

  /** The part of its calls that it can take. */
  get capacity(): number {
    return this.size === 0 ? 0 : Math.min(1, (OVERPROVISIONING * this.size) / (this.size + this.ejected));
  }
}

/** The candidates of one priority. */
export class Level {
  readonly near: Locality = new Locality(this);
  readonly far: Locality = new Locality(this);
  readonly preference = new ZonePreference();
  readonly both: readonly Rotation[] = [this.near, this.far];
  /** Whether it gets calls only if no earlier level can. */
  readonly isSpare: boolean;
  /** The number of zones over which the clients are taken to be spread evenly. Undefined if that is unknown. */
  zones: number | undefined;
  #nearCredit: number;

  /** @param phase from 0 to 1, and different for each client */
  constructor(isSpare: boolean, phase: number) {
    this.isSpare = isSpare;
    this.#nearCredit = phase;
  }

  get size(): number {
    return this.near.size + this.far.size;
  }

  /** The part of all calls that it can take. */
  get capacity(): number {
    return Math.min(1, this.near.capacity + this.far.capacity);
  }

  get hasOtherZones(): boolean {
    return this.near.size > 0 && this.far.size > 0;
  }

  /** Where the next call of a client that prefers its zone goes. */
  nextLocality(): Locality {
    const { far, near } = this;
    if (far.size === 0) return near;
    if (near.size === 0 || isOverloaded(near, far)) return far;
    if (isOverloaded(far, near)) return near;
    // Envoy's zone aware routing: the zone's part of the instances, divided by its part of the clients.
    const share = this.zones === undefined ? near.capacity : (this.zones * near.weight) / (near.weight + far.weight);
    this.#nearCredit += Math.min(1, share);
    if (this.#nearCredit < 1) return far;
    this.#nearCredit--;
    return near;
  }
}

function isOverloaded(one: Locality, other: Locality): boolean {
  return one.load >= (SPILL.times * other.load * one.weight) / other.weight + SPILL.plus * one.size;
}
