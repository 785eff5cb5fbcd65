/**
 * HTTP for a running node: health checks, members, events, metrics, a page, and controlled leaving.
 *
 * @packageDocumentation
 */
export type { Token } from "./access/token.js";
export type { ReadyCheck } from "./health/readiness.js";
export type { ManagementErrorCode } from "./management-error.js";
export { type ClusterMetrics, clusterMetrics, type MetricsOptions } from "./metrics/index.js";
export type { MetricsRegistry } from "./metrics/metrics-registry.js";
export type * from "./reports.js";
export {
  type FastifyReplyLike,
  type FastifyRequestLike,
  type FetchClient,
  type ManagementHandler,
  managementHandler,
} from "./server/handler.js";
export type { ManagementOptions } from "./server/options.js";
export {
  MANAGEMENT_PORT,
  type ManagementServer,
  type ManagementServerOptions,
  managementServer,
} from "./server/server.js";
