import { milliseconds, parseEndpoint } from "@rollcall/core/internal";
import type { StartOrder } from "../node/messages.js";
import { allListen, allNotified, clusterOf, isGone, lastNotified, lastSeen, sawAny, sawRemoval } from "./conditions.js";
import type { DemoProcesses } from "./demo-processes.js";
import type { NodeView, Sight } from "./node-view.js";
import { type Goal, goal, type Step } from "./step-runner.js";

/** The states in which the other nodes see a crashed node, in this order. */
const END: readonly Sight[] = ["unreachable", "down", "removed"];

/**
 * Kills a node and starts another process at the same address, which joins as a new incarnation.
 *
 * @param together the goals that hold once all running nodes form one cluster
 */
export function crashSteps(
  processes: Pick<DemoProcesses, "alive" | "start" | "kill">,
  start: StartOrder,
  together: readonly Goal[],
): Step[] {
  let victim: NodeView | undefined;
  let successor: NodeView | undefined;
  const nameOf = (view: NodeView | undefined) => view?.name ?? "no node";
  const withVictim = (missing: (gone: NodeView, rest: readonly NodeView[]) => readonly string[]) => () =>
    victim === undefined ? ["no node follows a leader, so none was killed"] : missing(victim, processes.alive);
  const took = (what: Sight) => {
    const seenAt = victim && lastSeen(processes.alive, victim, what);
    return milliseconds((seenAt ?? 0) - (victim?.killedAt ?? 0));
  };

  const notifiedAfter = () =>
    milliseconds((victim === undefined ? 0 : lastNotified(processes.alive, victim)) - (victim?.killedAt ?? 0));

  return [
    {
      title: () => `${nameOf(victim)} is killed before it can leave`,
      act: () => {
        victim = processes.alive.find(({ address, leader }) => leader !== undefined && leader !== address);
        if (victim) processes.kill(victim);
      },
      goals: [
        goal(
          () => `all other nodes see ${nameOf(victim)} unreachable, ${took("unreachable")} after the kill`,
          withVictim((gone, rest) => sawAny(rest, gone, END)),
        ),
        goal(
          () => `all other nodes have seen it down after ${took("down")}, and removed after ${took("removed")}`,
          withVictim((gone, rest) => [...sawRemoval(rest, gone, END), ...clusterOf(rest, rest.length)]),
        ),
        goal(
          () => `all other nodes were notified that its greeter terminated, after ${notifiedAfter()}`,
          withVictim((gone, rest) => allNotified(rest, gone)),
        ),
        goal(
          () => `the process of ${nameOf(victim)} has ended`,
          withVictim((gone) => isGone(gone)),
        ),
      ],
    },
    {
      title: () => `${nameOf(successor)}, a new process, replaces ${nameOf(victim)}`,
      act: () => {
        if (victim?.address === undefined) return;
        successor = processes.start({ ...start, port: parseEndpoint(victim.address).port });
      },
      goals: [
        goal(
          () => succession(successor, victim),
          () => (successor === undefined ? ["no node was killed, so none was replaced"] : allListen([successor])),
        ),
        ...together,
      ],
    },
  ];
}

function succession(successor?: NodeView, victim?: NodeView): string {
  if (successor?.address !== victim?.address) {
    return `${successor?.name} listens on another port, because the port of ${victim?.name} is in use`;
  }
  const incarnations = `#${successor?.incarnation} instead of #${victim?.incarnation}`;
  return `${successor?.name} listens at the address of ${victim?.name} as a new incarnation: ${incarnations}`;
}
