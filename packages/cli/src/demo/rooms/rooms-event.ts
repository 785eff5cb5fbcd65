import { count, seconds } from "@rollcall/core/internal";
import type { Palette } from "../output/style.js";
import type { ReportBody } from "./messages.js";

/** What happens to one of the processes, and to the rooms in it. */
type ProcessEvent =
  | ReportBody
  /** The demo lets the process leave, and starts another one in its place. */
  | { readonly event: "restarting"; readonly pid: number }
  /** The demo sends SIGKILL to the process. */
  | { readonly event: "killed"; readonly pid: number }
  | { readonly event: "exited"; readonly code: number | null; readonly signal: string | null };

/** An event of the chat, with the time in milliseconds since the demo began. */
export type RoomsEvent = { readonly at: number } & (
  | (ProcessEvent & { readonly node: string })
  /** The chat is open at this address. */
  | { readonly event: "page"; readonly url: string }
  | { readonly event: "closing" }
);

const SOURCES = { new: "", handover: " from SQLite, after a handover", file: " from SQLite, none lost" } as const;

/** An event as text, with the end of its line. */
export function roomsText(event: RoomsEvent, style: Palette): string {
  const time = style("dim", seconds(event.at).padStart(9));
  if (event.event === "page") {
    const hint = "Two windows are served by two processes.";
    return `\nOpen ${style(["bold", "underline"], event.url)} in your browser. ${hint}\nCtrl-C ends the chat.\n\n`;
  }
  if (event.event === "closing") return `${time}  all processes leave\n`;
  return `${time}  ${style("bold", event.node)}  ${sentence(event, style)}\n`;
}

function sentence(event: ProcessEvent, style: Palette): string {
  switch (event.event) {
    case "listening":
      return `runs as process ${event.pid}`;
    case "ready":
      return style("green", "is up, and serves the page");
    case "opened": {
      const what = event.source === "new" ? "opens" : "continues";
      return `${what} ${style("bold", event.room)}: ${count(event.messages, "message")}${SOURCES[event.source]}`;
    }
    case "closed":
      return `gives up ${event.room}`;
    case "restarting":
      return style("yellow", `restarts: process ${event.pid} leaves, and hands over its rooms`);
    case "killed":
      return style("red", `is killed: SIGKILL to process ${event.pid}. Its rooms move when it is down`);
    case "exited":
      return event.signal === null ? `process ended with code ${event.code}` : `process ended by ${event.signal}`;
    case "failed":
      return style("red", `failed: ${event.message}`);
  }
}
