import {
  CLUSTER_TOKENS,
  ClusterError,
  type ClusterSettings,
  type ClusterSystem,
  leaseMajority,
  type Transport,
} from "@rollcall/cluster";
import type { VersionedValue } from "@rollcall/core/lease";
import { SimulatedLeases, seededRandom } from "@rollcall/testkit";
import { hostOf, SupervisedWorld } from "../sides/supervised-world.ts";
import type { OutagePlan } from "./outage-plan.ts";

const RECORD_KEY = "simulated/$cluster";

/** A supervised cluster with a backend, whose nodes have sidecars. */
export class OutageWorld extends SupervisedWorld {
  /** Added to each request for a lease or the record, in milliseconds. */
  slowMs = 0;
  /** The number of reads of the record. */
  reads = 0;
  /** Hosts whose sidecar refuses all connections, in both directions. */
  readonly refusing = new Set<string>();
  /** Hosts whose program sets a strategy, so that their nodes do not keep the record. */
  readonly withoutRecord = new Set<string>();
  /** All versions of the record, from before the first. */
  readonly backups: (VersionedValue | undefined)[] = [undefined];
  readonly withoutRegistry: OutagePlan["withoutRegistry"];
  readonly #cutOff = new Set<readonly string[]>();
  /** Each node that the record has ever listed, and `leases` once those have decided. */
  readonly #admitted = new Set<string>();
  readonly #hostCount: number;
  #numbers: number;

  constructor(plan: OutagePlan, onTrace?: (line: string) => void) {
    super(plan, onTrace);
    this.withoutRegistry = plan.withoutRegistry;
    this.#numbers = plan.size;
    this.#hostCount = (plan.faults.length + 1) * (plan.size + 1);
    const lagMs = (random: () => number) => this.slowMs + 1 + 9 * random();
    const leases = new SimulatedLeases({ clock: this.cluster.clock, random: seededRandom(plan.seed), lagMs });
    Object.assign(this.cluster, { leases });
    const { values } = leases.store;
    const [get, set] = [values.get.bind(values), values.set.bind(values)];
    values.get = (key) => {
      if (key === RECORD_KEY) this.reads++;
      return get(key);
    };
    values.set = (key, stored) => {
      if (key !== RECORD_KEY) return set(key, stored);
      const { accusation = "", arbiter, members } = JSON.parse(stored.value);
      this.tell(
        `${arbiter}: ${members.length} members ${JSON.stringify(accusation)
          .replace(/"(\w{3})\w{13}"|"/g, "$1")
          .slice(0, 300)}`,
      );
      this.backups.push(stored);
      for (const id of [arbiter, ...this.recorded]) this.#admitted.add(id);
      return set(key, stored);
    };
  }

  /** The ids in the record. */
  get recorded(): string[] {
    const { members = [] } = JSON.parse(this.backups.at(-1)?.value ?? "{}") as { members?: { id: string }[] };
    return members.map(({ id }) => id);
  }

  /** Also those of nodes that start later. */
  get hosts(): string[] {
    return Array.from({ length: this.#hostCount }, (_, number) => hostOf(number));
  }

  /** Whether a node may be up. After a restore, a cluster may begin without a record. */
  isAdmitted({ cluster: { self } }: ClusterSystem): boolean {
    if (this.#admitted.has("leases") || this.backups.lastIndexOf(undefined) > 0) return true;
    return this.#admitted.has(self.id) && !this.withoutRecord.has(self.host);
  }

  newNumber(): number {
    return this.#numbers++;
  }

  /** @returns what ends it */
  cutFromDatabase(hosts: readonly string[]): () => void {
    this.#cutOff.add(hosts);
    this.applyCuts();
    return () => {
      this.#cutOff.delete(hosts);
      this.applyCuts();
    };
  }

  applyCuts(): void {
    for (const part of [this.cluster.leases, this.cluster.store]) part.cutOff([...this.#cutOff].flat());
  }

  /** Puts an earlier record back. The holder of the lease finds another acquisition in its place. */
  restore(backup: VersionedValue | undefined): void {
    const { store } = this.cluster.leases;
    const owner = store.ownerOf("simulated/$first");
    if (owner !== undefined) store.take("simulated/$first", owner, 15_000);
    if (backup !== undefined) store.values.set(RECORD_KEY, backup);
    else {
      store.values.delete(RECORD_KEY);
      this.backups.push(undefined);
    }
  }

  protected override configure(settings: ClusterSettings): void {
    const { host } = settings.node;
    if (this.withoutRecord.has(host)) settings.downing = leaseMajority({ stableMs: 500, holdMs: 60_000 });
    else if (this.withoutRegistry === "continue") settings.withoutRegistry = "continue";
    settings.register = (container) => {
      const direct = container.resolve<Transport>(CLUSTER_TOKENS.transport);
      const connect: Transport["connect"] = async (to, ...rest) => {
        const isRefused = () => this.refusing.has(host) || this.refusing.has(to.host);
        const connection = this.refusing.has(host) ? undefined : await direct.connect(to, ...rest);
        if (connection !== undefined && !isRefused()) return connection;
        connection?.destroy();
        await new Promise<void>((resolve) => container.resolve(CLUSTER_TOKENS.clock).schedule(1, resolve));
        throw new ClusterError("CONNECT_FAILED", "The sidecar refuses connections.", {
          cause: { code: "ECONNREFUSED" },
        });
      };
      container.registerInstance(CLUSTER_TOKENS.transport, { ...direct, connect });
    };
  }
}
