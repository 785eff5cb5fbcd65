/** What pages repeat from the code. Node.js cannot load the sources directly, so `generated-tables.ts` bundles this file. */
import { NODE_SITUATIONS, REJECTION_CODES } from "@rollcall/cluster/internal";
import { DISCOVERY_ERROR_CODES } from "@rollcall/core";
import { CLUSTER_ERROR_CODES } from "@rollcall/membership/internal";
import { ACTOR_ERROR_CODES } from "../../packages/actors/src/kernel/errors/actor-error.js";
import { CAPABILITIES } from "../../packages/conformance/src/capability.js";
import { LEASE_CAPABILITIES } from "../../packages/conformance/src/lease/context/harness.js";
import { STORE_CAPABILITIES } from "../../packages/conformance/src/store/context/harness.js";
import { JOIN_ERROR_CODES } from "../../packages/join/src/join-error.js";
import { JOIN_SITUATIONS } from "../../packages/join/src/join-explanation.js";
import { MANAGEMENT_ERROR_CODES } from "../../packages/management/src/management-error.js";
import { METRICS } from "../../packages/management/src/metrics/registered-metrics.js";
import { SWIM_ERROR_CODES } from "../../packages/swim/src/options/swim-error.js";

/** The second column of each table of error codes, by heading. */
export const errorCodes: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  "Discovery errors": Object.fromEntries(
    Object.entries(DISCOVERY_ERROR_CODES).map(([code, retryable]) => [code, retryable ? "yes" : "no"]),
  ),
  "Join errors": JOIN_ERROR_CODES,
  "Join situations": JOIN_SITUATIONS,
  "Cluster errors": CLUSTER_ERROR_CODES,
  "Actor errors": ACTOR_ERROR_CODES,
  "Management errors": MANAGEMENT_ERROR_CODES,
  "Failure detector errors": SWIM_ERROR_CODES,
  "Handshake rejections": REJECTION_CODES,
  "Node situations": NODE_SITUATIONS,
};

/** The type, labels and meaning of each metric. */
export const metrics = new Map(
  METRICS.map(({ help, labels = [], name, type }) => [
    name,
    [type, labels.map((label) => `\`${label}\``).join(", "), help],
  ]),
);

/** The tables in the README of the conformance suites, by their marks. */
export const conformance = {
  capabilities: capabilities(CAPABILITIES),
  "lease capabilities": capabilities(LEASE_CAPABILITIES),
  "store capabilities": capabilities(STORE_CAPABILITIES),
};

function capabilities(meanings: Readonly<Record<string, string>>): string {
  const rows = Object.entries(meanings).map(([name, meaning]) => `| \`${name}\` | ${meaning} |`);
  return `| capability | meaning |\n|---|---|\n${rows.join("\n")}\n`;
}
