import type { Member } from "./member.ts";
import type { View } from "./setup.ts";

/** The part of a member that is analysed. */
type Watched = Pick<Member, "id" | "views">;

/** The fewest members that any member saw up while it was up itself, after it had seen the complete cluster. */
export function fewestUp(members: readonly Watched[]): number {
  return Math.min(...members.flatMap(fewestUpOf));
}

function fewestUpOf({ id, views }: Watched): number[] {
  const isUp = ({ members }: View) => members.some((member) => member.id === id && member.status === "up");
  const counts = views.filter(isUp).map(({ members }) => members.filter(({ status }) => status === "up").length);
  // Earlier views show the formation of the cluster.
  return counts.slice(counts.indexOf(Math.max(...counts)));
}

/**
 * Finds moments at which two processes led with the agreement of all others, although both saw the same members with
 * the same statuses. Returns a line for each.
 */
export function rivalLeaders(members: readonly Watched[]): string[] {
  const latest = new Map<string, View>();
  const rivals: string[] = [];
  const timeline = members.flatMap((member) => member.views.map((view) => ({ id: member.id, view })));
  for (const { id, view } of timeline.sort((a, b) => a.view.at - b.view.at)) {
    latest.set(id, view);
    if (!view.leads) continue;
    for (const [other, theirs] of latest) {
      if (other !== id && theirs.leads && hold(theirs) === hold(view)) rivals.push(`${id} and ${other} at ${view.at}`);
    }
  }
  return rivals;
}

/** The members and statuses of a view, without reachability. */
function hold({ members }: View): string {
  return members.map(({ id, status }) => `${id} ${status}`).join();
}
