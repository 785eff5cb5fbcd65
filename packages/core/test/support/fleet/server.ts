import type { Fleet } from "./fleet.ts";
import type { Timeline } from "./timeline.ts";

interface Job {
  readonly workMs: number;
  readonly respond: () => void;
}

/** A simulated instance with slots and a queue. Like most real servers, it finishes calls that have been abandoned. */
export class Server {
  readonly #fleet: Fleet;
  readonly #instance: number;
  readonly #time: Timeline;
  readonly #queue: Job[] = [];
  #busySlots = 0;

  constructor(fleet: Fleet, instance: number, time: Timeline) {
    this.#fleet = fleet;
    this.#instance = instance;
    this.#time = time;
  }

  get isFull(): boolean {
    return this.#queue.length >= (this.#fleet.maxQueue ?? Infinity);
  }

  accept(job: Job): void {
    if (this.#busySlots < this.#fleet.slots) this.#serve(job);
    else this.#queue.push(job);
  }

  #serve({ respond, workMs }: Job): void {
    const { distanceMs, fromMs, instanceWakesAt, slowdown, startsTroubled } = this.#fleet;
    const now = this.#time.now();
    const factor = slowdown && (startsTroubled || now >= fromMs) ? slowdown(this.#instance, now) : 1;
    const dueAt = now + workMs * factor;
    this.#busySlots++;
    this.#time.at(instanceWakesAt?.(this.#instance, dueAt) ?? dueAt, () => {
      this.#busySlots--;
      if (distanceMs) this.#time.schedule(distanceMs(this.#instance), respond);
      else respond();
      const next = this.#queue.shift();
      if (next !== undefined) this.#serve(next);
    });
  }
}
