import { count, enumerate } from "@rollcall/core/internal";
import type { StartOrder } from "../node/messages.js";
import {
  allCalled,
  allEnded,
  allFound,
  allListen,
  allUp,
  clusterOf,
  leaderHosts,
  noneLists,
  oneLeader,
  sawRemoval,
} from "./conditions.js";
import { crashSteps } from "./crash.js";
import type { DemoProcesses } from "./demo-processes.js";
import type { NodeView } from "./node-view.js";
import { goal, type Step } from "./step-runner.js";

/** How many nodes start later: one that joins the cluster, and one that replaces a killed node. */
export const LATECOMERS = 2;

export interface Scenario {
  /** In order. */
  readonly steps: readonly Step[];
  /** The last step: all nodes leave. */
  readonly shutdown: Step;
}

/** The steps of the demo. */
export function scenario(processes: DemoProcesses, nodes: number, start: StartOrder): Scenario {
  const together = [
    goal("every node has found all others", () => allFound(processes.alive)),
    goal(
      () => `every node sees all ${processes.alive.length} up, and the node with the lowest address as the leader`,
      () => [...allUp(processes.alive), ...oneLeader(processes.alive)],
    ),
    goal("every node has called an actor on each other node", () => allCalled(processes.alive)),
    goal("the leader hosts the singleton", () => leaderHosts(processes.alive)),
  ];
  const startNodes = (number: number) => () => {
    for (let started = 0; started < number; started++) processes.start(start);
  };
  let leaver: NodeView | undefined;
  let explainer: NodeView | undefined;
  let last: readonly NodeView[] = [];
  const withLeaver = (missing: (gone: NodeView, rest: readonly NodeView[]) => readonly string[]) => () =>
    leaver === undefined
      ? ["there is no leader that could leave"]
      : missing(
          leaver,
          processes.alive.filter((view) => view !== leaver),
        );

  return {
    steps: [
      {
        title: () => `${count(nodes, "process", "processes")} start without knowing each other's addresses`,
        act: startNodes(nodes),
        goals: [goal("every node listens", () => allListen(processes.alive))],
      },
      { title: () => "the nodes find each other and form one cluster", goals: together },
      {
        title: () => "another node starts, finds the cluster and joins it",
        act: startNodes(1),
        goals: together,
      },
      {
        title: () => `${leaver?.name ?? "no node"}, the leader, leaves`,
        act: () => {
          leaver = leaderOf(processes);
          if (leaver) processes.order(leaver, { kind: "leave" });
        },
        goals: [
          goal(
            () => `all other nodes have seen ${leaver?.name} leaving, down and removed`,
            withLeaver((gone, rest) => [
              ...sawRemoval(rest, gone, ["leaving", "down", "removed"]),
              ...clusterOf(rest, rest.length),
            ]),
          ),
          goal(
            "they agree on a new leader",
            withLeaver((_gone, rest) => oneLeader(rest)),
          ),
          goal(
            () => successionOf(processes.alive),
            withLeaver((_gone, rest) => leaderHosts(rest)),
          ),
          goal(
            () => `the process of ${leaver?.name} has exited`,
            withLeaver((gone) => allEnded([gone])),
          ),
          goal(
            () => `no discovery lists ${leaver?.name} any more`,
            withLeaver((gone, rest) => noneLists(rest, gone)),
          ),
        ],
      },
      ...crashSteps(processes, start, together),
      {
        title: () => `${explainer?.name ?? "no node"} explains its state`,
        act: () => {
          explainer = processes.alive.at(-1);
          if (explainer) processes.order(explainer, { kind: "explain" });
        },
        goals: [
          goal(
            () => `${explainer?.name} has responded`,
            () => (explainer?.explanation === undefined ? ["the explanation is missing"] : []),
          ),
        ],
      },
    ],
    shutdown: {
      title: () => `${enumerate(last.map(({ name }) => name)) || "no nodes"} shut down`,
      act: () => {
        last = processes.alive;
        for (const view of last) processes.order(view, { kind: "leave" });
      },
      goals: [goal("all nodes have left, and their processes have exited", () => allEnded(last))],
    },
  };
}

function successionOf(nodes: readonly NodeView[]): string {
  const host = nodes.find(({ hosting }) => hosting !== undefined);
  return `the singleton has moved to ${host?.name} and continues at ${host?.hosting?.count}`;
}

function leaderOf(processes: DemoProcesses): NodeView | undefined {
  return processes.alive.find(({ address, leader }) => address !== undefined && address === leader);
}
