import { percentile, sum } from "../lib/statistics.ts";
import { verdicts } from "../lib/verdicts.ts";
import type { Fleet } from "./fleet.ts";
import type { HttpClient, Outcome } from "./http-client.ts";
import type { Request, Workload } from "./workloads.ts";

const CALLERS = 64;

/** One request. A failed request has a latency, too. */
export interface Sample {
  /** As `Date.now()` counts, so that it compares with the times of other processes. */
  readonly dueAt: number;
  readonly latencyMs: number;
  /** Leaves out the wait for the server to accept the connection, and to read the request. */
  readonly handlerMs: number;
  readonly failure: string | undefined;
}

export const p99Of = (samples: readonly Sample[], figure: "latencyMs" | "handlerMs" = "latencyMs"): number =>
  percentile(
    samples.map((sample) => sample[figure]),
    0.99,
  ) || 0;

/** Sends requests to a fleet, and records their outcomes. */
export class Traffic {
  readonly #fleet: Fleet;
  readonly #samples: Sample[] = [];
  /** By account. */
  readonly #additions = new Map<number, { sent: number; confirmed: number }>();

  constructor(fleet: Fleet) {
    this.#fleet = fleet;
  }

  async send(client: HttpClient | undefined, { account, action }: Request, dueAt = performance.now()): Promise<void> {
    const outcome: Outcome = (await client?.get(`/${action}/${account}`)) ?? { failure: "no ready node" };
    const latencyMs = performance.now() - dueAt;
    const { failure, handlerMs = latencyMs } = outcome;
    this.#samples.push({ dueAt: performance.timeOrigin + dueAt, latencyMs, handlerMs, failure });
    if (action !== "add" && action !== "addOnce") return;
    const { confirmed = 0, sent = 0 } = this.#additions.get(account) ?? {};
    this.#additions.set(account, { sent: sent + 1, confirmed: confirmed + Number(failure === undefined) });
  }

  /** An open loop: sends at random times until `during` has ended, and then waits for the responses. */
  async load(workload: Workload, perSecond: number, during: () => Promise<unknown>): Promise<void> {
    const sent: Promise<void>[] = [];
    const gapMs = () => (-1_000 / perSecond) * Math.log(1 - Math.random());
    let dueAt = performance.now();
    const ticks = setInterval(() => {
      for (const now = performance.now(); dueAt <= now; dueAt += gapMs()) {
        sent.push(this.send(this.#fleet.next(), workload(), dueAt));
      }
    }, 1);
    await during().finally(() => clearInterval(ticks));
    await Promise.all(sent);
  }

  /** A closed loop: sends the requests as fast as the nodes respond. */
  async burst(count: number, requestAt: (at: number) => Request): Promise<void> {
    let next = 0;
    const caller = async () => {
      while (next < count) await this.send(this.#fleet.next(), requestAt(next++));
    };
    await Promise.all(Array.from({ length: CALLERS }, caller));
  }

  readAll(accounts: number): Promise<void> {
    return this.burst(accounts, (account) => ({ action: "read", account }));
  }

  /** The requests that have ended since the last call. */
  take(): Sample[] {
    return this.#samples.splice(0);
  }

  /** Each stored count has to lie between the confirmed and the sent additions of its account. */
  async judgeWrites(title: string, storedCounts: (accounts: number[]) => Promise<number[]>): Promise<void> {
    const counts = await storedCounts([...this.#additions.keys()]);
    const all = [...this.#additions.values()].map((additions, at) => ({ ...additions, stored: counts[at] ?? 0 }));
    const lost = sum(all.map(({ confirmed, stored }) => Math.max(0, confirmed - stored)));
    const doubled = sum(all.map(({ sent, stored }) => Math.max(0, stored - sent)));
    const total = sum(all.map(({ confirmed }) => confirmed));
    verdicts.isSo(`${title}: ${total} writes confirmed, ${lost} lost, ${doubled} applied twice`, lost + doubled === 0);
  }
}
