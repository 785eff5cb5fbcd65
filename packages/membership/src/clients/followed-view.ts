import type { MembershipEntry } from "../members/membership-entry.js";
import type { ServerView } from "./client-codec.js";
import { Session } from "./session.js";

/** A server counts as unreachable after so many checks without data. */
const UNREACHABLE_CHECKS = 3;

/** The session of a client with one server. */
export class ServerSession extends Session {
  /** Undefined until the server has welcomed the client. */
  view: ServerView | undefined;
  /** The number of checks since the followed view ceased to contain the server. Undefined while it does. */
  unlistedChecks: number | undefined;

  get isResponsive(): boolean {
    return this.silentChecks < UNREACHABLE_CHECKS;
  }

  get entries(): readonly MembershipEntry[] {
    return this.view?.entries ?? [];
  }
}

/**
 * Chooses the server whose membership a client copies. In a partition, a union of all views would mix the owners of two
 * sides. The server has to be in a cluster and respond. One that is sure of its side comes first, then one that stays,
 * then the one with the most members. Among equals, the client keeps the one that it follows.
 */
export function chooseFollowed(
  sessions: readonly ServerSession[],
  current: ServerSession | undefined,
): ServerSession | undefined {
  const candidates = sessions.flatMap((session) => {
    const status = session.entries.find(({ node }) => node.id === session.peer.id)?.status;
    if (!session.isResponsive || (status !== "up" && status !== "leaving")) return [];
    const members = session.entries.filter((entry) => entry.status !== "joining").length;
    return [{ session, members, isSure: !session.view?.isSuspended, stays: status === "up" }];
  });
  candidates.sort(
    (a, b) =>
      Number(b.isSure) - Number(a.isSure) ||
      Number(b.stays) - Number(a.stays) ||
      b.members - a.members ||
      Number(b.session === current) - Number(a.session === current),
  );
  return candidates[0]?.session;
}
