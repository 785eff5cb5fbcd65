import type { TroubledKey } from "@rollcall/cluster/internal";
import { addressOf, excerpt, grouped, unicodeEscapes } from "@rollcall/core/internal";
import type { ClusterReport, Finding } from "./cluster-report.js";
import { entitiesOf } from "./entities.js";
import type { RelatedFinding } from "./outages.js";
import { findTasks } from "./tasks.js";
import { enumerate } from "./text.js";

/**
 * The keys of one type that have the same kind of trouble, on all members.
 *
 * After a move, an alarm that throws is named again at its next attempt. If an alarm has crashed all nodes, it is named
 * once a call has started its entity.
 */
export interface TroubledKeys {
  readonly type: string;
  readonly kind: TroubledKey["kind"];
  /** The most affected first. */
  readonly named: readonly [TroubledKey, ...TroubledKey[]];
  /** Number of all of them. */
  readonly keys: number;
  readonly nodes: readonly string[];
  /** Whether tasks of the type have failed. A node reports a failing task as the alarm that begins it. */
  readonly hasFailedTasks: boolean;
}

const KINDS: readonly TroubledKey["kind"][] = ["laterState", "start", "overloaded", "slow", "alarm"];

export function findTroubles(clusterReport: ClusterReport): TroubledKeys[] {
  const tasks = findTasks(clusterReport);
  const entries = clusterReport.reports.flatMap((report) =>
    entitiesOf(report).flatMap(({ host, type }) =>
      (host?.troubled ?? []).map((troubled) => ({ ...troubled, type, node: addressOf(report.node) })),
    ),
  );
  const known = entries.filter(({ kind }) => KINDS.includes(kind)).sort((one, other) => other.times - one.times);
  const troubles = Array.from(
    Map.groupBy(known, ({ kind, type }) => `${kind} ${type}`).values(),
    (same): TroubledKeys => {
      const byNode = new Map(same.map(({ keys, node }) => [node, keys]));
      const named = same as [(typeof same)[0]];
      const keys = [...byNode.values()].reduce((sum, each) => sum + each, 0);
      const [{ kind, type }] = named;
      const hasFailedTasks = tasks.some((each) => each.type === type && each.failed > 0);
      return { type, kind, named, keys, nodes: [...byNode.keys()].sort(), hasFailedTasks };
    },
  );
  return troubles.sort((one, other) => KINDS.indexOf(one.kind) - KINDS.indexOf(other.kind));
}

/** @param failures a sentence about the calls that have failed because of it */
export function troubleFinding(trouble: TroubledKeys, failures = ""): RelatedFinding {
  const { hasFailedTasks, keys, kind, named, nodes, type } = trouble;
  const [{ during, key, message }] = named;
  const title = keyTitle(type, key);
  const others = named.slice(1, 4).map((each) => quoted(each.key));
  const all =
    keys > 1 ? `${grouped(keys)} keys are affected, among them ${enumerate([quoted(key), ...others], 4)}.` : "";
  const error = message && `Error: ${message.replace(/[^.…。]$/u, "$&.")}`;
  const more = [error, failures, all].filter(Boolean).join(" ") || undefined;
  const common = { severity: "warning", more, ...about(type, key) } as const;
  switch (kind) {
    case "laterState":
      return {
        ...common,
        code: "STATE_TOO_NEW",
        what: `A later release has written states of ${type} that ${enumerate(nodes)} cannot read.`,
        todo: "Deploy that release again, or this one with readsUpToMigration if it reads their shape. The states are unchanged.",
      };
    case "start":
      return {
        ...common,
        code: "ENTITY_CANNOT_START",
        what: keys > 1 ? `Entities of the type ${type} cannot start.` : `${title} cannot start.`,
        todo: "Correct the program, or what its start needs. If the stored state is to blame, correct it, or add --erase to this command.",
      };
    case "overloaded":
      return {
        ...common,
        code: "ENTITY_OVERLOADED",
        what: `${title} gets more calls than it can handle.`,
        todo: `Limit its callers, or spread its work over more keys. If ${excerpt(during)} waits for I/O, make the class reentrant. More nodes do not help.`,
      };
    case "slow":
      // No code of the entity has run yet, so a restart would not help.
      if (named.every((each) => each.during === "loading")) {
        return {
          ...common,
          code: "ENTITY_LOADING_SLOW",
          what: `Calls to ${keys > 1 ? `entities of the type ${type}` : title} time out, because loading takes too long.`,
          todo: "Check the store, and whether members are missing. A node loads a state only when it is sure to be the owner.",
          follows: ["members", "the store"],
        };
      }
      return {
        ...common,
        code: "ENTITY_SLOW",
        what: `Calls to ${title} time out, because ${excerpt(during)} takes too long.`,
        todo: "Find what it waits for, such as another service or an actor that waits for it. If it hangs, add --restart --force to this command.",
        // It may be loading its state, or flushing.
        follows: ["the store"],
      };
    case "alarm":
      return {
        ...common,
        code: "ALARM_FAILING",
        what:
          keys > 1
            ? `Alarms${hasFailedTasks ? " or tasks" : ""} of ${type} fail.`
            : `An alarm${hasFailedTasks ? " or task" : ""} of ${title} fails.`,
        todo: "Correct onAlarm, onTask or the stored state; it is tried again. To try now or to end it, add --fire-alarm NAME or --delete-alarm NAME to this command.",
      };
  }
}

/** `show "premiere"` */
export function keyTitle(type: string, key: string): string {
  return `${type} ${quoted(key)}`;
}

export function quoted(key: string): string {
  const shown = key.replace(/[\n\r\t]/g, (control) => JSON.stringify(control).slice(1, -1));
  return `"${excerpt(shown, 60)}"`;
}

/** The parts of a finding that lead to one entity. */
export function about(type: string, key: string): Pick<Finding, "command" | "entity"> {
  return { entity: { type, key }, command: entityCommand(type, key) };
}

/** Characters that a terminal cannot show, and spaces other than the plain one, which a browser may replace in a copy. */
const HIDDEN = /(?! )[\p{C}\p{Z}]/u;

/** For POSIX shells. A key with hidden characters has escapes. */
function entityCommand(type: string, key: string): string {
  const needsEscapes = HIDDEN.test(key) || key.startsWith("-") || type.startsWith("-");
  const word = (given: string) => {
    const text = needsEscapes ? given.replace(/^-|(?! )[\\\p{C}\p{Z}]/gu, unicodeEscapes) : given;
    return /^[\w.:@/-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`;
  };
  return `rollcall entity ${word(type)} ${word(key)}${needsEscapes ? " --escaped" : ""}`;
}
