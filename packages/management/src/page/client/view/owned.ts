import { grouped } from "@rollcall/core/internal";
import type { ClusterReport } from "../../../findings/cluster-report.js";
import { type EntitySummary, findEntities } from "../../../findings/entities.js";
import { findSingletons, type SingletonSummary } from "../../../findings/singletons.js";
import { type Child, element } from "./dom.js";
import { type Column, table } from "./table.js";

/** Singletons and entities: what has one owner in the cluster. */
export function ownedView(clusterReport: ClusterReport): Child[] {
  const singletons = findSingletons(clusterReport);
  const entities = findEntities(clusterReport);
  if (singletons.length + entities.length === 0) return [element("p", {}, "The members use neither.")];
  return [
    singletons.length > 0 &&
      table({ caption: "Singletons", columns: SINGLETONS, rows: singletons, keyOf: ({ name }) => name }),
    entities.length > 0 && table({ caption: "Entities", columns: ENTITIES, rows: entities, keyOf: ({ type }) => type }),
  ];
}

const SINGLETONS: readonly Column<SingletonSummary>[] = [
  { title: "Singleton", cell: ({ name }) => name },
  {
    title: "Runs on",
    cell: ({ runsOn, problem }) => [
      runsOn === undefined
        ? element("span", { class: "bad" }, "no node")
        : element("span", { class: "address" }, runsOn),
      problem !== undefined && `: ${problem}`,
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
