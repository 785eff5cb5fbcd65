/**
 * Simulates a cluster in one process and in virtual time. A test run depends only on its seed.
 *
 * @packageDocumentation
 */
export { FrameTrace } from "./frame-trace.js";
export { isolateTests } from "./isolation/isolate-tests.js";
export { type Latency, type LatencyOption, longTailedLatency } from "./latency.js";
export type { Direction, LinkSelection } from "./link-table.js";
export type { ProcessClock } from "./process-clock.js";
export { randomNodeId, seededRandom } from "./seeded-random.js";
export { SimulatedCluster, type SimulatedClusterOptions } from "./simulated-cluster.js";
export type { SimulatedSocket } from "./simulated-datagrams.js";
export { SimulatedLeases, type SimulatedLeasesOptions } from "./simulated-leases.js";
export {
  type LinkConditions,
  SimulatedNetwork,
  type SimulatedNetworkOptions,
  type Undo,
} from "./simulated-network.js";
export type { SimulatedNodeOptions } from "./simulated-process.js";
export { type Lie, SimulatedRegistry, type SimulatedRegistryOptions } from "./simulated-registry.js";
export { SimulatedStore, type SimulatedStoreOptions, type StoreOperation } from "./simulated-store.js";
export * from "./simulation/index.js";
export { VirtualClock } from "./virtual-clock.js";
