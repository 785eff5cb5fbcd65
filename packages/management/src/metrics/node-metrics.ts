import type { ClusterErrorCode } from "@rollcall/cluster";
import { MEMBER_STATUSES, NODE_SITUATIONS, REJECTION_CODES } from "@rollcall/cluster/internal";
import { byLabel, counts, type MetricDefinition, single, stateSet } from "./definition.js";

const REACHABILITIES = ["reachable", "unreachable"] as const;
const DISCOVERY_STATES = ["idle", "opening", "live", "retrying"] as const;

/** The most frequent codes of failed attempts to join. */
const JOIN_CODES: readonly ClusterErrorCode[] = ["CONNECT_FAILED", "CONNECT_TIMED_OUT", "HANDSHAKE_TIMED_OUT"];

/** The node, its cluster, and how it finds other nodes. */
export const NODE_METRICS: readonly MetricDefinition[] = [
  {
    name: "rollcall_node_up",
    type: "gauge",
    help: "1 if this node is an up member of its cluster, else 0.",
    read: ({ explanation }) => single(explanation.status === "up"),
  },
  {
    name: "rollcall_node_situation",
    type: "gauge",
    help: "1 for the code that says why this node is up or not, 0 for the others.",
    labels: ["code"],
    read: ({ explanation, isDowned }) =>
      stateSet("code", Object.keys(NODE_SITUATIONS), isDowned ? "DOWN" : explanation.situation.code),
  },
  {
    name: "rollcall_node_leader",
    type: "gauge",
    help: "1 if this node leads its cluster, else 0.",
    read: ({ isLeader }) => single(isLeader),
  },
  {
    name: "rollcall_members",
    type: "gauge",
    help: "Number of members that this node knows, itself included.",
    labels: ["status", "reachability"],
    read: ({ membership }) => {
      const members = [...membership];
      return MEMBER_STATUSES.filter((status) => status !== "removed").flatMap((status) =>
        REACHABILITIES.map((reachability) => ({
          value: members.filter((member) => member.status === status && member.reachability === reachability).length,
          labels: { status, reachability },
        })),
      );
    },
  },
  {
    name: "rollcall_join_attempts_total",
    type: "counter",
    help: "Attempts of this node to join another one.",
    read: ({ explanation }) => single(explanation.join.totals?.attempts),
  },
  {
    name: "rollcall_join_failures_total",
    type: "counter",
    help: "Failed attempts to join, by error code.",
    labels: ["code"],
    read: ({ explanation }) => byLabel("code", counts(JOIN_CODES, explanation.join.totals?.failures)),
  },
  {
    name: "rollcall_handshake_rejections_total",
    type: "counter",
    help: "Handshakes that this node or its peer rejected, by rejection code.",
    labels: ["code"],
    read: ({ explanation }) => byLabel("code", counts(Object.keys(REJECTION_CODES), explanation.rejections)),
  },
  {
    name: "rollcall_discovery_state",
    type: "gauge",
    help: "1 for the state of the discovery, 0 for the others. While it is retrying, the last listing stays in force.",
    labels: ["state"],
    read: ({ explanation: { join } }) =>
      join.discovery === undefined ? [] : stateSet("state", DISCOVERY_STATES, join.discovery.state),
  },
  {
    name: "rollcall_discovery_listed_nodes",
    type: "gauge",
    help: "Number of nodes in the last listing.",
    read: ({ explanation }) => single(explanation.join.discovery?.listed),
  },
  {
    name: "rollcall_discovery_listing_timestamp_seconds",
    type: "gauge",
    help: "When the last listing arrived, in seconds since 1970.",
    read: ({ explanation, time }) => {
      const age = explanation.join.discovery?.listingAgeMs;
      return single(age === undefined ? undefined : Math.round(time - age / 1_000));
    },
  },
  {
    name: "rollcall_discovery_problems_total",
    type: "counter",
    help: "Problems of the discovery that did not end its session, such as unreadable records.",
    read: ({ explanation }) => single(explanation.join.discovery?.problems),
  },
  {
    name: "rollcall_backend_round_trip_seconds",
    type: "gauge",
    help: "Round trip to the backend: the shortest of the last eight reads of the cluster record. Only with a backend.",
    read: ({ explanation: { backend } }) =>
      single(backend?.roundTripMs === undefined ? undefined : backend.roundTripMs / 1_000),
  },
  {
    name: "rollcall_probes_total",
    type: "counter",
    help: "Probes of the failure detector.",
    read: ({ explanation }) => single(explanation.failureDetector.counters.probes),
  },
  {
    name: "rollcall_probe_failures_total",
    type: "counter",
    help: "Probes without a response, direct or indirect.",
    read: ({ explanation }) => single(explanation.failureDetector.counters.failedProbes),
  },
  {
    name: "rollcall_certificate_expiry_timestamp_seconds",
    type: "gauge",
    help: "When the certificate of this node expires, in seconds since 1970. Only with TLS.",
    read: ({ explanation: { tls } }) =>
      single(tls === undefined ? undefined : Date.parse(tls.certificate.expires) / 1_000),
  },
  {
    name: "rollcall_ca_expiry_timestamp_seconds",
    type: "gauge",
    help: "When the first of the CAs that vouch for this node's certificate expires, in seconds since 1970. Only with TLS.",
    read: ({ explanation: { tls } }) => {
      const times = (tls?.chain ?? []).map(({ expires }) => Date.parse(expires) / 1_000);
      return single(times.length === 0 ? undefined : Math.min(...times));
    },
  },
  {
    name: "rollcall_tls_problems",
    type: "gauge",
    help: "Problems of the TLS files in use, plus 1 while new files cannot be used. Only with TLS.",
    read: ({ explanation: { tls } }) =>
      single(tls && (tls.problems?.length ?? 0) + Number(tls.reloadError !== undefined)),
  },
];
