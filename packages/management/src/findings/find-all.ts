import { addressOf } from "@rollcall/core/internal";
import { BRIDGE_ADVICE } from "./advice.js";
import { certificateFindings } from "./certificates.js";
import { type ClusterReport, type Finding, SEVERITIES } from "./cluster-report.js";
import { entityFindings } from "./entities.js";
import { callFindings } from "./failing-calls.js";
import { jobFindings } from "./jobs.js";
import { joinFindings, ownEnd, registryFindings } from "./join-findings.js";
import { leaseFindings, leaseOutages } from "./leases.js";
import { loadFindings, unmanagedMembers } from "./load-findings.js";
import { lossFindings } from "./losses.js";
import { mergeOutages, ofMembers } from "./outages.js";
import { probationFindings, unreadyFindings } from "./probation.js";
import { protectionFindings } from "./protection.js";
import { reachabilityFindings } from "./reachability-findings.js";
import { heldSendFindings, limitFindings, sendFindings } from "./sections.js";
import { sharedServiceFindings } from "./shared-service.js";
import { fatalLossFindings, sideFindings } from "./sides.js";
import { singletonFindings } from "./singletons.js";
import { spareFindings } from "./spares.js";
import { alarmFindings, storageFindings } from "./storage.js";
import { suspensionFindings } from "./suspensions.js";
import { enumerate } from "./text.js";
import { topicFindings } from "./topics.js";
import { turnedOffFindings } from "./turned-off.js";
import { workerFindings } from "./workers.js";

/** Everything that needs attention. The first one is the answer to "what is wrong". */
export function findAll(clusterReport: ClusterReport): Finding[] {
  const ended = ownEnd(clusterReport);
  if (ended !== undefined) return [ended];
  const found = [
    ...addressFindings(clusterReport),
    ...joinFindings(clusterReport),
    ...ofMembers([
      ...suspensionFindings(clusterReport),
      ...reachabilityFindings(clusterReport),
      ...sideFindings(clusterReport),
      ...lossFindings(clusterReport),
    ]),
    ...loadFindings(clusterReport),
    ...storageFindings(clusterReport),
    ...leaseOutages(clusterReport),
    ...unreadyFindings(clusterReport),
    ...singletonFindings(clusterReport),
    ...entityFindings(clusterReport),
    ...workerFindings(clusterReport),
    ...callFindings(clusterReport),
    ...heldSendFindings(clusterReport),
    ...sendFindings(clusterReport),
    ...alarmFindings(clusterReport),
    ...limitFindings(clusterReport),
    ...leaseFindings(clusterReport),
    ...jobFindings(clusterReport),
    ...topicFindings(clusterReport),
    ...unmanagedMembers(clusterReport),
    ...certificateFindings(clusterReport),
    ...registryFindings(clusterReport),
    ...sharedServiceFindings(clusterReport),
    ...probationFindings(clusterReport),
    ...spareFindings(clusterReport),
    ...fatalLossFindings(clusterReport),
    ...protectionFindings(clusterReport),
    ...turnedOffFindings(clusterReport),
  ];
  const rank = ({ severity }: Finding) => SEVERITIES.indexOf(severity);
  return mergeOutages(found).sort((a, b) => rank(a) - rank(b));
}

/** Advertised addresses that do not lead to their node. The cluster may look healthy until a connection breaks. */
function addressFindings({ reports }: ClusterReport): Finding[] {
  const addresses = reports.flatMap(({ explanation }) => explanation?.address ?? []);
  const shared = addresses.flatMap(({ advertised, shared }): Finding[] => {
    const what = `Another node announces the address of ${advertised}, so they cannot meet.`;
    const todo = `Set settings.node.host of each node to its own address. ${BRIDGE_ADVICE}`;
    return shared === undefined
      ? []
      : [{ code: "ADDRESS_SHARED", severity: "critical", what, todo, more: shared.message }];
  });
  const lost = addresses.flatMap(({ advertised, lost }): Finding[] => {
    const what = `The machine of ${advertised} no longer has that address.`;
    return lost === undefined ? [] : [{ code: "ADDRESS_LOST", severity: "critical", what, todo: "Restart the node." }];
  });
  const unanswered = addresses.flatMap(({ unanswered }) => unanswered);
  const failing = [...new Set(unanswered.map(({ node }) => addressOf(node)))].sort();
  if (failing.length === 0) return [...lost, ...shared];
  const who = failing.length === 1 ? "A member does not respond at its" : "Members do not respond at their";
  const what = `${who} advertised address: ${enumerate(failing)}.`;
  const todo =
    `Set settings.node.host there to an address that all nodes can reach, and check the port. ${BRIDGE_ADVICE} ` +
    "Until then, a broken connection can remove nodes from the cluster.";
  return [
    ...lost,
    ...shared,
    { code: "ADDRESS_UNREACHABLE", severity: "warning", what, todo, more: unanswered[0]?.reason },
  ];
}
