/** Why a node does not get into its cluster. */

import type { Logger } from "@rollcall/membership";
import { isLoopback } from "@rollcall/membership/internal";
import type { NodeParts } from "./node-parts.js";

/** The failures of a join that a running node with other credentials causes. */
const REFUSING = /^(UNAUTHENTICATED|CERTIFICATE_REFUSED|NOT_ADMITTED|HANDSHAKE_FAILED|TLS_.*)$/;
const ALONE_ADVICE = "start another node, or set settings.leadership.minimumMembers = 1 to run this one alone";
const LOOPBACK_ADVICE = 'other machines cannot reach the advertised loopback address: set settings.node.host = "auto"';

export function warnIfJoining(node: NodeParts, logger: Logger): void {
  if (node.shell.core.self?.status !== "joining") return;
  const join = node.sharedAddress.explain(true)?.message ?? node.scheduler.explain().situation.message;
  const { code, message: situation } = node.situation;
  const { host, bindHost = host } = node.settings.node;
  const alone = isLoopback(host) && !isLoopback(bindHost) ? LOOPBACK_ADVICE : ALONE_ADVICE;
  // A refused node that ran alone would be a second cluster.
  const advice = code === "NOBODY_FOUND" && denialOf(node) === undefined ? alone : undefined;
  logger.warn({ situation, join, ...(advice && { advice }) }, "this node is not up yet");
}

/** Why a listed node has refused this node. */
export function denialOf(node: NodeParts): string | undefined {
  return node.scheduler
    .explain()
    .endpoints.find(({ lastCode = "" }) => REFUSING.test(lastCode) || lastCode === "WRONG_CLUSTER")?.lastReason;
}

/** Whether a listed node runs with other credentials. */
export function hasRefusingPeer(node: NodeParts): boolean {
  return node.scheduler.explain().endpoints.some(({ lastCode = "" }) => REFUSING.test(lastCode));
}
