import type { MemberStatus } from "@rollcall/cluster";
import { enumerate } from "@rollcall/core/internal";
import type { NodeEvent } from "./demo-event.js";
import type { Style } from "./style.js";

/** How a sentence writes nodes and statuses. */
export interface Wording {
  /** The display name of the node at an address. */
  readonly name: (address: string) => string;
  /** Whether the sentence is about the node at this address. */
  readonly isSelf: (address: string) => boolean;
  readonly style: (style: Style, text: string) => string;
}

const STATUS_STYLES: Readonly<Record<MemberStatus, Style>> = {
  joining: "yellow",
  up: "green",
  leaving: "yellow",
  down: "red",
  removed: "dim",
};

/** Events of one node that form one sentence. */
export type NodeEvents = [NodeEvent, ...NodeEvent[]];

/**
 * Consecutive events of one node with the same key form one sentence: "sees B joining" and "sees C joining" become
 * "sees B and C joining". Undefined: the event has a sentence of its own.
 */
export function sentenceKey(event: NodeEvent): string | undefined {
  if (event.event === "found" || event.event === "lost") return event.event;
  if (event.event === "called" || event.event === "watch-fired") return event.event;
  if (event.event === "reachability") return event.reachability;
  return event.event === "member" ? `member ${event.to}` : undefined;
}

/** Describes what a node did or saw, without the node's name. An explanation's details follow separately. */
export function sentence(events: Readonly<NodeEvents>, wording: Wording): string {
  const { name, isSelf, style } = wording;
  const [event] = events;
  const addresses = addressesOf(events);
  const others = addresses.filter((address) => !isSelf(address)).map(name);
  const listed = () => enumerate([...(others.length < addresses.length ? ["itself"] : []), ...others.sort()]);
  switch (event.event) {
    case "listening":
      return `runs as process ${event.pid} and listens on ${style("dim", event.address)}`;
    case "found":
      return `finds ${listed()}`;
    case "lost":
      return `no longer finds ${listed()}`;
    case "member": {
      const status = style(STATUS_STYLES[event.to], event.to);
      return others.length === 0 ? `is ${status}` : `sees ${listed()} ${status}`;
    }
    case "reachability":
      if (event.reachability === "reachable") return `sees ${listed()} reachable again`;
      return `sees ${listed()} ${style("red", event.reachability)}`;
    case "leader":
      if (event.address === undefined) return "sees no leader";
      if (isSelf(event.address)) return `is the ${style("bold", "leader")}`;
      return `sees ${name(event.address)} as the ${style("bold", "leader")}`;
    case "called":
      return `calls the ${plural("greeter", others)} of ${listed()} and gets ${plural("a response", others, "answers")}`;
    case "watch-fired":
      return `is notified that the ${plural("greeter", others)} of ${listed()} terminated`;
    case "hosts":
      return `hosts the ${style("bold", "singleton")}, which continues at ${event.count}`;
    case "rests":
      return `no longer hosts the ${style("bold", "singleton")}`;
    case "explanation":
      return "explains its state:";
    case "ended":
      return event.reason === "left" ? "has left" : `has ended: ${event.reason}`;
    case "failed":
      return style("red", `could not start: ${event.message}`);
    case "killed":
      return style("red", `is killed: SIGKILL to process ${event.pid}`);
    case "exited":
      if (event.code === 0) return style("dim", "process has exited");
      return style(
        "red",
        event.signal === null ? `process exited with code ${event.code}` : `process ended by ${event.signal}`,
      );
  }
}

function plural(one: string, others: readonly string[], many = `${one}s`): string {
  return others.length === 1 ? one : many;
}

function addressesOf(events: readonly NodeEvent[]): string[] {
  return events.flatMap((event) => {
    if ("addresses" in event) return event.addresses;
    return "address" in event && event.address !== undefined ? [event.address] : [];
  });
}
