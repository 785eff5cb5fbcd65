import { addressKey } from "../../members/node.js";
import { type ClusterRecord, isAccused } from "../cluster-record.js";
import type { Emit } from "../record-io.js";

/**
 * Logs what a write of this node has changed in the cluster record: which members it has accused of being missing,
 * shown to run (an objection), or removed.
 */
export function logWrite(emit: Emit, before: ClusterRecord | undefined, next: ClusterRecord): void {
  if (before === undefined) return;
  const log = (message: string, ids: readonly string[]) => {
    if (ids.length === 0) return;
    const names = new Map(before.members.map((member) => [member.id, `${addressKey(member)}#${member.id}`]));
    const details = { members: ids.map((id) => names.get(id) ?? id), revision: next.revision };
    emit({ kind: "log", level: "info", details, message });
  };
  const added = (old: readonly string[] = [], all: readonly string[] = []) => all.filter((id) => !old.includes(id));
  const accusedIn = ({ accusation }: ClusterRecord) => Object.keys(accusation?.accused ?? {});
  const removed = added(before.tombstones, next.tombstones);

  log("accused members that do not respond", added(accusedIn(before), accusedIn(next)));
  log(
    "objected to the accusation of members that run",
    added(before.accusation?.objectors, next.accusation?.objectors),
  );
  log("ended the accusation of members", added([...accusedIn(next), ...removed], accusedIn(before)));
  log(
    "removed accused members from the member list",
    removed.filter((id) => isAccused(before, id)),
  );
  log(
    "removed members that have ended from the member list",
    removed.filter((id) => !isAccused(before, id)),
  );
}
