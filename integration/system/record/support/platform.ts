import { randomUUID } from "node:crypto";
import { fileURLToPath } from "node:url";
import type { Cleanup } from "../../../harness/cleanup.ts";
import { relay } from "../../../harness/network/relay.ts";
import { addressOf, type Side, Site } from "../../../harness/network/site.ts";
import { NodeProcess } from "../../../harness/processes/node-process.ts";
import { now } from "../../../harness/processes/protocol.ts";
import { numbersTo } from "../../../harness/registries/numbers.ts";
import type { RegistryServer } from "../../../harness/registries/registry.ts";
import { until } from "../../../harness/until.ts";
import { Instances } from "../../leases/support/instances.ts";
import type { ServiceEvent, ServiceHandlers, ServiceSetup } from "../programs/service.ts";

const PROGRAM = fileURLToPath(new URL("../programs/service.ts", import.meta.url));
const SECRET = "Wc8nT1yKp4Zr7Lq0Bv5Xe2Mj";
const MACHINES = 6;
const REGISTRY = MACHINES + 1;

export type Task = NodeProcess<ServiceEvent, ServiceHandlers>;

export interface RunningBackend {
  /** The name of the adapter, such as `postgres`. */
  readonly name: string;
  readonly hasStore: boolean;
  readonly server: RegistryServer;
}

/** Six machines and a backend's server, each in a network namespace, and the processes of one service on them. */
export class Platform {
  readonly site: Site;
  /** Whether each new process gets a host name of its own. The machines are then containers of one kernel. */
  hasContainers = false;
  readonly #setup: Omit<ServiceSetup, "host">;
  readonly #tasks = new Map<Task, { readonly machine: number; killedAt?: number }>();

  private constructor(site: Site, setup: Omit<ServiceSetup, "host">) {
    this.site = site;
    this.#setup = setup;
  }

  static async create({ hasStore, name, server }: RunningBackend, onEnd: Cleanup): Promise<Platform> {
    const site = await Site.create(REGISTRY, onEnd);
    await relay(site.machine(REGISTRY), server.port, onEnd);
    const system = `shop-${randomUUID().slice(0, 8)}`;
    const given = server.options(system, { host: addressOf(REGISTRY), port: server.port });
    // The options lose their short times, so that the defaults apply.
    const options = Object.fromEntries(Object.entries(given).filter(([option]) => !option.endsWith("Ms")));
    const backend = { module: `@rollcall/${name}`, factory: `${name}Backend`, options };
    return new Platform(site, { backend, hasStore, system });
  }

  start(machine: number, more: Pick<ServiceSetup, "blocksMs" | "secret"> = {}): Task {
    // Only a backend with a store generates a secret.
    const secret = more.secret ?? (this.#setup.hasStore ? undefined : SECRET);
    const setup: ServiceSetup = { ...this.#setup, ...more, host: addressOf(machine), secret };
    const { prefix: inNetwork, processOptions } = this.site.machine(machine);
    const withName = ["unshare", "--uts", "sh", "-c", 'hostname "$0" && exec "$@"', `container-${machine}`];
    const prefix = [...inNetwork, ...(this.hasContainers ? withName : [])];
    const task: Task = new NodeProcess(PROGRAM, { ...processOptions, prefix, setup, serves: true });
    this.#tasks.set(task, { machine });
    return task;
  }

  /** Starts a process on each of the first machines, oldest first, and waits until they are one cluster that serves. */
  async form(size: number, secret?: string): Promise<[Task, ...Task[]]> {
    const tasks: Task[] = [];
    for (const machine of numbersTo(size)) {
      const task = this.start(machine, { secret });
      await task.firstEvent("up");
      tasks.push(task);
    }
    for (const task of tasks) await until(async () => (await task.ask("size")) === size, `${size} nodes are up`);
    await tasks[0]?.ask("served", "key");
    await tasks[0]?.firstEvent("started");
    return tasks as [Task, ...Task[]];
  }

  /** These machines lose their network. A later call replaces the earlier one. */
  isolate(machines: Side): Promise<void> {
    return this.site.cut(
      machines,
      numbersTo(REGISTRY).filter((machine) => !machines.includes(machine)),
    );
  }

  /** The machines of these processes lose their power, as have those of earlier calls. @returns when that was */
  async lose(...tasks: readonly Task[]): Promise<number> {
    const lostAt = now();
    const lost = [...this.#tasks].filter(([task, { killedAt }]) => killedAt !== undefined || tasks.includes(task));
    await this.isolate(lost.map(([, { machine }]) => machine));
    for (const [, entry] of lost) entry.killedAt ??= lostAt;
    await Promise.all(tasks.map((task) => task.kill()));
    return lostAt;
  }

  /** A line for each time that the singleton has run twice. */
  overlaps(): string[] {
    const instances = new Instances();
    for (const [index, [task, { killedAt }]] of [...this.#tasks].entries()) {
      const events = [...task.events("started"), ...task.events("stopped")].sort((one, other) => one.at - other.at);
      for (const { at, kind } of events) instances[kind]("singleton", `process ${index}`, at);
      if (killedAt !== undefined) instances.ended(`process ${index}`, killedAt);
    }
    return instances.overlaps();
  }
}
