/**
 * `first-dial.mts TLS`: a node that is getting certificates, as the JSON of `settings.tls`, dials a node without them once.
 * Both have the generated secret. Prints whether their traffic is encrypted, and the warnings of both.
 */
import { type ClusterSettings, ClusterSystem, quietLogger } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { defineBackend } from "@rollcall/core/backend";
import { inMemoryLease, LeaseStore } from "@rollcall/core/lease";
import { sqliteStore } from "@rollcall/sqlite";

const leases = new LeaseStore();
const open = () => ({
  discovery: inMemoryDiscovery(),
  lease: inMemoryLease({ store: leases }),
  // A backend needs a store to generate a secret. No actor uses it, so the file is never created.
  store: sqliteStore({ path: "unused.db" }),
});
const start = (more: Partial<ClusterSettings>) =>
  ClusterSystem.start("first-dial", (settings) => {
    Object.assign(settings, { backend: defineBackend({ name: "memory", open }), ...more });
    Object.assign(settings.node, { host: "127.0.0.1", port: 0 });
    settings.association.handshakeTimeoutMs = 20_000;
    settings.logger = { ...quietLogger, warn: (details, message) => console.log(message, details) };
  });
const plain = await start({});
await plain.cluster.joined();
const optional = await start({ tls: JSON.parse(String(process.argv[2])), transition: "tls" });
await optional.cluster.join(plain.cluster.self.address, { maxAttempts: 1 });
await optional.cluster.joined();
console.log([plain, optional].map(({ cluster }) => cluster.explain().protection?.isEncrypted).join());
process.exit();
