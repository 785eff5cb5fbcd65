import type { Random, Timer } from "@rollcall/core";
import type { Outcome } from "@rollcall/core/traffic/internal";
import { seededRandom } from "../../../../testkit/src/seeded-random.ts";
import { exponential, type Fleet, type UserCall } from "./fleet.ts";
import type { Client, Policy } from "./policies.ts";
import { Server } from "./server.ts";
import { type Figures, Tally } from "./tally.ts";
import { Timeline } from "./timeline.ts";

/** The time of a response for which the instance does no work. */
const AT_ONCE_MS = 1;
/** A client that wakes does what has become due within this time, in random order. */
const WAKING_MS = 0.1;

/** One run of a fleet in virtual time, in which all clients follow one policy. It depends only on its seed. */
export class FleetSimulation {
  readonly #fleet: Fleet;
  readonly #time = new Timeline();
  readonly #tally = new Tally();
  readonly #random: Random;
  /** The load has a source of its own, so that each policy gets the same calls. */
  readonly #loadRandom: Random;
  readonly #servers: readonly Server[];
  readonly #clients: readonly Client[];
  #watchedInstance = 0;

  constructor(fleet: Fleet, policy: Policy, clients: number, seed: number) {
    const random = seededRandom(`${seed} choices`);
    const clock = this.#time;
    const servers = fleet.instances + (fleet.joins ? 1 : 0);
    this.#fleet = fleet;
    this.#random = random;
    this.#loadRandom = seededRandom(`${seed} load`);
    this.#servers = Array.from({ length: servers }, (_, instance) => new Server(fleet, instance, clock));
    this.#clients = Array.from({ length: clients }, (_, client) => policy({ client, clock, fleet, random }));
  }

  run(): Figures {
    const { fromMs, instances, joins, streams = 0 } = this.#fleet;
    this.#list(instances);
    if (joins) this.#time.at(fromMs, () => this.#list(instances + 1));
    for (const client of this.#clients) for (let stream = 0; stream < streams; stream++) client.begin();
    this.#arrive();
    this.#time.run();
    return this.#tally.figures(this.#fleet);
  }

  #list(instances: number): void {
    for (const client of this.#clients) client.growTo(instances);
  }

  /** Makes one call, and schedules the next. */
  #arrive(): void {
    const fleet = this.#fleet;
    const random = this.#loadRandom;
    const now = this.#time.now();
    const workMs = fleet.workMs(random);
    const client = Math.floor(random() * this.#clients.length);
    const openMs = fleet.openMs?.(random);
    if (now < 1_000 * fleet.seconds) {
      const rate = typeof fleet.callsPerSecond === "number" ? fleet.callsPerSecond : fleet.callsPerSecond(now);
      this.#time.schedule(exponential(1_000 / rate)(random), () => this.#arrive());
    }
    const userCall = openMs === undefined ? fleet.userCall?.(random, now) : { ms: openMs, outcome: "ok" as const };
    const key = fleet.key?.(random);
    this.#whenAwake(client, () => (userCall ? this.#hold(client, userCall) : this.#call(client, workMs, key)));
  }

  #hold(client: number, { key, ms, outcome }: UserCall): void {
    const { end, instance } = (this.#clients[client] as Client).begin(key);
    if (key !== undefined) this.#watchedInstance = instance;
    if (ms < Infinity) this.#time.schedule(ms, () => end(outcome));
  }

  #call(client: number, workMs: number, key: number | undefined): void {
    const { aborts, fails, failsAs, fromMs, hangs, isWatched, notFound, startsTroubled, timeoutMs } = this.#fleet;
    const time = this.#time;
    const random = this.#random;
    const begunAt = time.now();
    const isCounted = begunAt >= fromMs;
    const { end, instance } = (this.#clients[client] as Client).begin(key);
    const server = this.#servers[instance] as Server;
    if (isCounted) this.#tally.began(begunAt, isWatched?.(instance, client) ?? instance === this.#watchedInstance);

    let timeout: Timer | undefined;
    let hasEnded = false;
    const finish = (outcome: Outcome, { hasFailed }: { hasFailed: boolean }) => {
      if (hasEnded) return;
      hasEnded = true;
      timeout?.cancel();
      this.#whenAwake(client, () => {
        end(outcome);
        if (isCounted) this.#tally.ended(time.now() - begunAt, hasFailed);
      });
    };

    if (((isCounted || startsTroubled) && fails?.(instance, random)) || server.isFull) {
      time.schedule(AT_ONCE_MS, () => finish(failsAs?.(random) ?? "failed", { hasFailed: true }));
    } else if (notFound !== undefined && random() < notFound) {
      time.schedule(AT_ONCE_MS, () => finish("rejected", { hasFailed: false }));
    } else {
      timeout = time.schedule(timeoutMs, () => finish(aborts ? undefined : "failed", { hasFailed: true }));
      if (isCounted && hangs?.(instance)) return;
      server.accept({ workMs, respond: () => finish("ok", { hasFailed: false }) });
    }
  }

  #whenAwake(client: number, act: () => void): void {
    const now = this.#time.now();
    const wakesAt = this.#fleet.clientWakesAt?.(client, now) ?? now;
    if (wakesAt > now) this.#time.at(wakesAt + WAKING_MS * this.#random(), act);
    else act();
  }
}
