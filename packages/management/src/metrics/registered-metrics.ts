import type { ClusterSystem } from "@rollcall/cluster";
import { endOf } from "@rollcall/cluster/internal";
import { queueMicrotask } from "@rollcall/core/internal";
import { type CallRecorder, recordCalls } from "../calls/index.js";
import { ACTOR_METRICS } from "./actor-metrics.js";
import type { Labels, MetricDefinition, Reading } from "./definition.js";
import { EventLoopDelay } from "./event-loop-delay.js";
import type { MetricsRegistry } from "./metrics-registry.js";
import { NODE_METRICS } from "./node-metrics.js";
import { STORAGE_METRICS } from "./storage-metrics.js";
import { TRAFFIC_METRICS } from "./traffic-metrics.js";
import { WORK_METRICS } from "./work-metrics.js";

export const METRICS: readonly MetricDefinition[] = [
  ...NODE_METRICS,
  ...ACTOR_METRICS,
  ...STORAGE_METRICS,
  ...WORK_METRICS,
  ...TRAFFIC_METRICS,
];

/** The default metrics of the client contain this one. */
const DEFAULT_EVENT_LOOP_METRIC = "nodejs_eventloop_lag_seconds";

const delay = new EventLoopDelay();

interface Source {
  readonly system: ClusterSystem;
  readonly calls: CallRecorder;
  readonly labels: Readonly<Record<"system" | "address", string>>;
  isDowned: boolean;
}

type ReadSource = readonly [Source["labels"], Reading];

/** The metrics of all systems of this process that use one registry. */
export class RegisteredMetrics {
  readonly #registry: MetricsRegistry;
  readonly #sources = new Map<string, Source>();
  readonly #metrics = METRICS.map((definition) => new SystemMetric(definition, () => this.#read()));
  /** The only system in the scrape that is beginning, if there is one. */
  #only: ClusterSystem | undefined;
  /** Shared by all metrics of one scrape. */
  #readings: readonly ReadSource[] | undefined;

  constructor(registry: MetricsRegistry) {
    this.#registry = registry;
  }

  /** Idempotent. A system that was downed stays until another one of its name is added, at any address. */
  add(system: ClusterSystem): void {
    const { address, system: name } = system.cluster.self;
    const key = `${name}@${address}`;
    if (this.#sources.get(key)?.system !== system) {
      for (const [former, { isDowned, labels }] of this.#sources) {
        if (isDowned && labels.system === name) this.#sources.delete(former);
      }
      const source = { system, calls: recordCalls(system), labels: { system: name, address }, isDowned: false };
      this.#sources.set(key, source);
      void endOf(system).then(({ reason }) => {
        source.isDowned = reason === "downed";
        if (!source.isDowned && this.#sources.get(key) === source) this.#sources.delete(key);
      });
    }
    this.#register();
  }

  /** All metrics of the registry, without those of other systems. */
  text(system: ClusterSystem): Promise<string> {
    // The application may have cleared its registry.
    this.#register();
    this.#readings = undefined;
    this.#only = system;
    try {
      // The registry reads all metrics before it returns.
      return this.#registry.metrics();
    } finally {
      this.#only = undefined;
      this.#readings = undefined;
    }
  }

  #register(): void {
    for (const metric of this.#metrics) {
      const isMissing = this.#registry.getSingleMetric(metric.definition.name) === undefined;
      if (isMissing) this.#registry.registerMetric(metric);
    }
  }

  #read(): readonly ReadSource[] {
    if (this.#readings !== undefined) return this.#readings;
    const isMeasured = this.#registry.getSingleMetric(DEFAULT_EVENT_LOOP_METRIC) !== undefined;
    const shared = { eventLoop: isMeasured ? undefined : delay.read(), time: Date.now() / 1_000 };
    const sources = [...this.#sources.values()].filter(({ system }) => system === (this.#only ?? system));
    const readings = sources.map((source) => [source.labels, { ...readSystem(source), ...shared }] as const);
    this.#readings = readings;
    queueMicrotask(() => {
      this.#readings = undefined;
    });
    return readings;
  }
}

function readSystem({ calls, isDowned, system: { cluster } }: Source) {
  return {
    explanation: cluster.explain(),
    membership: cluster.membership,
    isLeader: cluster.leader?.node.id === cluster.self.id,
    isDowned,
    methods: calls.handledCalls.records,
    madeCalls: calls.madeCalls.records,
  };
}

/** A metric as the client's registry expects it. It computes its values when they are read. */
class SystemMetric {
  readonly definition: MetricDefinition;
  readonly type: MetricDefinition["type"];
  /** The registry removes `_total` from it for the format OpenMetrics. */
  name: string;
  readonly #sources: () => readonly ReadSource[];

  constructor(definition: MetricDefinition, sources: () => readonly ReadSource[]) {
    this.definition = definition;
    this.type = definition.type;
    this.name = definition.name;
    this.#sources = sources;
  }

  async get() {
    const values = this.#values().map(({ labels, sharedLabels, ...value }) => ({
      ...value,
      labels: { ...sharedLabels, ...labels },
    }));
    return { ...this.#head(), values };
  }

  /** The registry prefers this function for the text format. */
  async getForPromString() {
    return { ...this.#head(), values: this.#values() };
  }

  /** The values belong to the systems. */
  reset(): void {}

  #head() {
    return { name: this.name, type: this.type, help: this.definition.help, aggregator: "sum" };
  }

  #values() {
    return this.#sources().flatMap(([own, reading]) => {
      const all = new Map<Labels | undefined, Labels>();
      return this.definition.read(reading).map(({ labels = {}, shared, suffix, value }) => {
        const sharedLabels = all.getOrInsertComputed(shared, () => ({ ...own, ...shared }));
        return { value, labels, sharedLabels, ...(suffix && { metricName: `${this.name}${suffix}` }) };
      });
    });
  }
}
