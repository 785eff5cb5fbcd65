import { onlyGroups } from "../../../packages/conformance/test/support/vitest-runner.ts";
import { etcdConformance } from "./conformance.ts";
import { etcdLeaseConformance } from "./leases.ts";
import { etcdNew, etcdOld } from "./versions.ts";

const [old, latest] = [await etcdOld(), await etcdNew()];

// Versions and the proxy differ in their watches and renewals.
await etcdConformance(onlyGroups("listings", "changes", "watches", "announcing", "escaping", "renewing"), old);
await etcdConformance(onlyGroups("changes", "watches", "renewing"), latest, { withProxy: true });
// With users, the proxy of the latest version renews no lease, also for etcdctl: it sends renewals without the token.
await etcdLeaseConformance(onlyGroups("owners", "time"), old, { withProxy: true });

// A client of the application has its own connections and errors.
const ofClient = onlyGroups(
  "changes",
  "watches",
  "disposal",
  "failures",
  "announcing",
  "escaping",
  "handles",
  "connections",
);
await etcdConformance(ofClient, latest, { withClient: true });
await etcdLeaseConformance(onlyGroups("owners", "release", "failures", "values"), latest, { withClient: true });
