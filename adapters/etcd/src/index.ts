/**
 * Rollcall discovery with etcd 3.4 and newer: instances are keys below a prefix, each with a lease.
 *
 * @packageDocumentation
 */
export type {
  Etcd3CallOptions,
  Etcd3Client,
  Etcd3Header,
  Etcd3KeyValue,
  Etcd3LeaseClient,
  Etcd3Operation,
  Etcd3Stream,
  Etcd3Transaction,
  Etcd3Transactions,
  Etcd3WatchRequest,
  Etcd3WatchResponse,
} from "./api/client.js";
export type { EtcdUser } from "./api/etcd-api.js";
export { type EtcdBackendOptions, etcdBackend } from "./backend.js";
export { etcdAdapter } from "./description.js";
export { etcdDiscovery } from "./discovery.js";
export { etcdLease } from "./lease.js";
export type {
  EtcdDiscoveryOptions,
  EtcdLeaseOptions,
  EtcdTls,
} from "./options.js";
