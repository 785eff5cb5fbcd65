import type { ClusterSystem } from "@rollcall/cluster";
import { DistributedActor, type DurableStorage } from "@rollcall/cluster/actors";
import { sleep } from "@rollcall/core";
import { entities, workers } from "@rollcall/entities";
import { schedule } from "@rollcall/schedule";
import { SimulatedCluster } from "@rollcall/testkit";

export const HANDLERS = ["method", "start", "migration", "alarm", "send", "compensation", "worker", "job"] as const;
export const BUGS = ["throws", "hangs", "is slow", "ends the process"] as const;
export type Handler = (typeof HANDLERS)[number];
export type Bug = (typeof BUGS)[number];

/** Longer than a call may take, and shorter than a hook may. */
const SLOW_MS = 20_000;
const RESTART_MS = 1_000;

/** A service with a backend and a supervisor, in whose second release one handler has a bug for the key `faulty`. */
export class BuggyService extends SimulatedCluster {
  release: 1 | 2 | 3 = 1;
  /** How often the bug has run, and whether the handler has ever come to its end. */
  attempts = 0;
  hasSucceeded = false;
  readonly #handler: Handler;
  readonly #bug: Bug;
  readonly #callers = new Map<ClusterSystem, (key: string, method: "begin" | "count") => Promise<unknown>>();

  constructor(handler: Handler, bug: Bug) {
    super({ seed: 1, backend: true });
    this.#handler = handler;
    this.#bug = bug;
  }

  /** @returns whether the call has succeeded. Never settles if the calling process ends */
  async call(key: string, method: "begin" | "count"): Promise<boolean> {
    const call = this.#callers.get(this.running[0] as ClusterSystem);
    const [result] = await Promise.allSettled([call?.(key, method)]);
    return call !== undefined && result.status === "fulfilled";
  }

  /** Stops all nodes, and starts those of the next release. */
  async deploy(release: BuggyService["release"], size: number): Promise<void> {
    this.release = release;
    await this.clock.settle(
      Promise.race([Promise.all(this.running.map((node) => node.shutdown())), sleep(this.clock, 30_000)]),
    );
    for (const node of this.running) this.kill(node);
    for (let number = 1; number <= size; number++) await this.#add(`10.0.0.${number}`);
    await this.clock.advance(5_000);
  }

  override async [Symbol.asyncDispose](): Promise<void> {
    for (const node of this.running) this.kill(node);
  }

  async #misbehave(system: ClusterSystem): Promise<void> {
    this.attempts++;
    if (this.#bug === "throws") throw new Error("the bug");
    if (this.#bug === "is slow") return await sleep(this.clockOf(system), SLOW_MS);
    if (this.#bug === "ends the process") {
      this.kill(system);
      this.clock.schedule(RESTART_MS, () => this.release === 2 && void this.#add(system.cluster.self.host));
    }
    await new Promise(() => {});
  }

  async #add(host: string): Promise<void> {
    const [system, release, tested] = [await this.start({ host }), this.release, this.#handler];
    const handle = async (handler: Handler, key: unknown = "faulty") => {
      if (handler !== tested || key !== "faulty" || release === 1) return;
      if (release === 2) await this.#misbehave(system);
      this.hasSucceeded = true;
    };
    class Account extends DistributedActor.with("begin", "count", "receive") {
      async begin(): Promise<void> {
        const { key, storage } = this.context;
        storage.set("key", key);
        if (tested === "send") storage.send(this.context.entity(Account, "faulty")).receive();
        else if (tested === "compensation") storage.send(this.context.entity(Account, "closed")).receive();
        else storage.setAlarm("ring", this.context.now() + 10_000);
        await handle("method", key);
      }
      count(): void {
        this.context.storage.set("count", (this.context.storage.get<number>("count") ?? 0) + 1);
      }
      async receive(): Promise<void> {
        if (this.context.key === "closed") throw Object.assign(new Error("closed"), { expected: true });
        await handle("send");
      }
      onActivate = () => handle("start", this.context.key);
      onAlarm = () => handle("alarm");
      onSendFailed = () => handle("compensation");
    }
    class Pump extends DistributedActor.with("ping") {
      ping(): void {}
      async run(signal: AbortSignal): Promise<void> {
        await handle("worker");
        await sleep(this.context.clock, 86_400_000, signal);
      }
    }
    const migrations =
      release === 1 ? [] : [(storage: DurableStorage) => handle("migration", storage.get("key") ?? "")];
    const accounts = entities(system).host("account", { actor: Account, store: true, retrySends: true, migrations });
    this.#callers.set(system, (key, method) => accounts.get(key)[method]());
    if (tested === "worker") workers(system).host("faulty", { actor: Pump, count: 1, store: true });
    if (tested === "job")
      schedule(system, "faulty", "1-59/10 * * * *", () => handle("job"), { store: true, guarantee: "at-least-once" });
  }
}
