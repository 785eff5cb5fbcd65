import { formatEndpoint } from "@rollcall/core";
import { describeWithCauses, redacted } from "@rollcall/core/internal";
import type { UsedBackend } from "../backend/use-backend.js";
import { joinAdvice } from "../joining/join-diagnosis.js";
import type { RunningNode } from "../node/running-node.js";
import type { ClusterExplanation } from "./cluster-explanation.js";

/** Combines the reports of all parts, without credentials. */
export function explainSystem(node: RunningNode): ClusterExplanation {
  return redacted(reportsOf(node));
}

function reportsOf(node: RunningNode): ClusterExplanation {
  const { self, situation, isStopped, shell, scheduler, actors, announcement, transport } = node;
  const { lastError, state } = announcement;
  const { core, detector, associations, peerLog, refusals, undecodable } = shell;
  const members = [...core.table.snapshot].map(({ node, status, reachability, attributes, process }) => ({
    node: node.toString(),
    status,
    reachability,
    ...(attributes && { attributes }),
    ...(process && { process }),
  }));
  const differentSettings = shell.sharedSettings.explain();
  const differentSelections = shell.sharedSettings.explain("selections");
  const fatalLoss = isStopped ? undefined : node.fatalLoss.explain();
  const losses = node.losses.explain();
  const join = scheduler.explain();
  const advice = joinAdvice(node, join);
  const unreached = node.joinWarnings.explain(join);
  const shared = node.sharedAddress.explain(join.members < 2);
  const sharedServices = node.sharedService.explain();
  const message = `${join.situation.message} ${shared?.message}`;
  return {
    self: self.toString(),
    address: {
      advertised: formatEndpoint(self),
      ...node.addressOrigin,
      unanswered: associations.unanswered,
      ...(node.addressWatch?.lost !== undefined && { lost: node.addressWatch.lost }),
      ...(shared && { shared }),
    },
    status: isStopped ? "stopped" : (core.self?.status ?? "removed"),
    situation,
    leader: core.leader === undefined ? undefined : formatEndpoint(core.leader.node),
    converged: shell.servers !== undefined || core.convergence.converged,
    members,
    ...(shell.servers && { isClient: true }),
    ...(shell.clients.size > 0 && { clients: shell.clients.size }),
    join: shared === undefined ? join : { ...join, situation: { ...join.situation, message } },
    ...(advice && { joinAdvice: advice }),
    ...(unreached && { unreached }),
    failureDetector: detector.explain(),
    actors: actors.running?.explain(),
    changes: node.changes.explain(),
    ...(losses.length > 0 && { losses }),
    downing: { strategy: node.settings.downing.name, ...shell.guard.explain(), ...(fatalLoss && { fatalLoss }) },
    ...(differentSettings.length > 0 && { differentSettings }),
    ...(differentSelections.length > 0 && { differentSelections }),
    ...(node.backend && { backend: explainBackend(node.backend) }),
    leases: node.leases?.explain(core.arbiter?.explain().problem),
    announcement: {
      state,
      lastError: lastError && describeWithCauses(lastError),
      ...(sharedServices.length > 0 && { sharedServices }),
    },
    rejections: refusals.counts,
    refusals: refusals.explain(),
    protection: node.protection.explain(),
    tls: transport.explainTls?.(),
    associations: { open: associations.open, ...associations.counters },
    held: {
      associations: associations.size,
      bufferedFrames: associations.bufferedFrames,
      strangers: associations.acceptor.limiter.strangers,
      guests: associations.acceptor.limiter.guests,
    },
    dropped: {
      undecodableFrames: undecodable,
      duplicateNodeIds: core.gossip.duplicateIds,
      forgottenTombstones: core.table.tombstones.forgotten,
      logLines: peerLog.heldBack,
    },
  };
}

function explainBackend(backend: UsedBackend): NonNullable<ClusterExplanation["backend"]> {
  const { name, roundTrip, settings, turnedOff = [] } = backend;
  return {
    name,
    settings,
    ...(turnedOff.length > 0 && { turnedOff }),
    ...roundTrip?.explain(),
  };
}
