/** What pages repeat from the code. Node.js cannot load the sources directly, so `generated-tables.ts` bundles this file. */
import { CLUSTER_ERROR_CODES, NODE_SITUATIONS, REJECTION_CODES } from "@rollcall/cluster";
import { ACTOR_ERROR_CODES } from "@rollcall/cluster/actors";
import { CAPABILITIES, LEASE_CAPABILITIES, STORE_CAPABILITIES } from "@rollcall/conformance";
import { DISCOVERY_ERROR_CODES } from "@rollcall/core";
import { JOIN_ERROR_CODES, JOIN_SITUATIONS } from "@rollcall/join";
import { MANAGEMENT_ERROR_CODES } from "@rollcall/management";
import { SWIM_ERROR_CODES } from "@rollcall/swim";
import { METRICS } from "../../packages/management/src/metrics/registered-metrics.js";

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
