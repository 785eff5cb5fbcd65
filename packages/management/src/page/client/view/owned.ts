import { grouped } from "@rollcall/core/internal";
import { type ClusterReport, isComplete } from "../../../findings/cluster-report.js";
import { type EntitySummary, findEntities } from "../../../findings/entities.js";
import { keyTitle } from "../../../findings/keys.js";
import { findSingletons, type SingletonSummary } from "../../../findings/singletons.js";
import { findWorkers, missingText, type WorkerSummary } from "../../../findings/workers.js";
import { type Child, element } from "./dom.js";
import { incompleteNote } from "./incomplete.js";
import { type Column, table } from "./table.js";

/** Missing workers that are named for each type. */
const NAMED = 5;

/** Singletons, entities and workers: what has one owner in the cluster. */
export function ownedView(clusterReport: ClusterReport): Child[] {
  const singletons = findSingletons(clusterReport);
  const workers = findWorkers(clusterReport);
  const all = findEntities(clusterReport);
  const entities = all.filter(({ type }) => !workers.some((each) => each.type === type));
  const noNode = isComplete(clusterReport) ? "no node" : "no known node";
  const note = incompleteNote(clusterReport);
  if (singletons.length + all.length === 0) return [note, element("p", {}, "The members use neither.")];
  return [
    note,
    singletons.length > 0 &&
      table({ caption: "Singletons", columns: singletonColumns(noNode), rows: singletons, keyOf: ({ name }) => name }),
    entities.length > 0 && table({ caption: "Entities", columns: ENTITIES, rows: entities, keyOf: ({ type }) => type }),
    workers.length > 0 && table({ caption: "Workers", columns: WORKERS, rows: workers, keyOf: ({ type }) => type }),
    ...workers.flatMap(({ missing, type }) =>
      missing.slice(0, NAMED).map((each) => element("p", {}, `${keyTitle(type, each.key)} ${missingText(each)}`)),
    ),
  ];
}

/** @param noNode stands for the node of a singleton that no report places */
const singletonColumns = (noNode: string): readonly Column<SingletonSummary>[] => [
  { title: "Singleton", cell: ({ name }) => name },
  {
    title: "Runs on",
    cell: ({ isUnconfirmed, runsOn, problem }) => [
      runsOn === undefined
        ? element("span", { class: "bad" }, noNode)
        : element("span", { class: isUnconfirmed ? "unsure" : "address" }, isUnconfirmed && "last known on ", runsOn),
      problem !== undefined && element("div", { class: "given quiet" }, problem),
    ],
  },
  { title: "Hosts", isNumber: true, cell: ({ hosts }) => hosts.length },
  { title: "Waiting calls", isNumber: true, cell: ({ waitingCalls }) => grouped(waitingCalls) },
];

const ENTITIES: readonly Column<EntitySummary>[] = [
  { title: "Entities", cell: ({ type }) => type },
  { title: "Live", cell: ({ live, problem }) => [grouped(live), problem !== undefined && `; some ${problem}`] },
  { title: "Hosts", isNumber: true, cell: ({ hosts }) => hosts },
  { title: "Waiting calls", isNumber: true, cell: ({ waitingCalls }) => grouped(waitingCalls) },
];

const WORKERS: readonly Column<WorkerSummary>[] = [
  { title: "Workers", cell: ({ type }) => type },
  {
    title: "Running",
    cell: ({ running, total, wanted }) => [
      element("span", { class: running < wanted && "bad" }, `${grouped(running)} of ${grouped(total)}`),
      total > wanted && element("span", { class: "unsure" }, `, no report on ${grouped(total - wanted)}`),
    ],
  },
  { title: "Hosts", isNumber: true, cell: ({ hosts }) => hosts },
];
