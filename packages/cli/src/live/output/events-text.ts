import { addressOf, count, enumerate } from "@rollcall/core/internal";
import type { EventReport } from "@rollcall/management";
import type { Palette } from "../../terminal/terminal.js";
import { systemOf } from "../../terminal/text.js";

/** An event of `rollcall events`. The node sends all but `disconnected`. */
export type LiveEvent =
  | EventReport
  | {
      readonly at: number;
      /** The connection to the node is lost. A snapshot follows when there is a new one. */
      readonly kind: "disconnected";
      readonly message: string;
    };

const STATUSES = {
  joining: "joins",
  up: "is up",
  leaving: "is leaving",
  down: "is down",
  removed: "has been removed",
} as const;

/** One line for each event. Undefined if nothing has changed for a reader. */
export function eventText(event: LiveEvent, paint: Palette): string | undefined {
  const text = sentence(event, paint);
  return text && `${paint("dim", new Date(event.at).toTimeString().slice(0, 8))}  ${text}`;
}

function sentence(event: LiveEvent, paint: Palette): string | undefined {
  switch (event.kind) {
    case "snapshot": {
      const { leader, members, self } = event;
      const unusual = members.filter(({ reachability, status }) => status !== "up" || reachability !== "reachable");
      return [
        `${systemOf(self)} has ${count(members.filter(({ isClient }) => !isClient).length, "member")}`,
        leader === undefined ? "no member leads" : `${addressOf(leader)} leads`,
        ...unusual.map(({ address, reachability, status }) =>
          paint(
            "yellow",
            `${address} is ${enumerate([status, ...(reachability === "reachable" ? [] : [reachability])])}`,
          ),
        ),
      ].join("; ");
    }
    case "membership": {
      if (event.from === event.to) return undefined;
      if (event.to === "down" && event.cause === "left") return `${event.member.address} has left`;
      const text = `${event.member.address} ${STATUSES[event.to]}`;
      return event.to === "down" ? paint("red", text) : event.to === "up" ? paint("green", text) : text;
    }
    case "reachability": {
      const { address, reachability } = event.member;
      return reachability === "unreachable"
        ? paint("red", `${address} is unreachable`)
        : paint("green", `${address} is reachable again`);
    }
    case "leadership":
      return event.to === undefined ? paint("red", "no member leads") : `${addressOf(event.to)} leads`;
    case "lagged":
      return paint("yellow", `${count(event.missed, "event")} missed`);
    case "terminated":
      return event.reason === "left" ? "the node has left" : paint("red", "the cluster has removed the node");
    case "disconnected":
      return `${paint("yellow", "!")} ${event.message} Trying again.`;
  }
}
