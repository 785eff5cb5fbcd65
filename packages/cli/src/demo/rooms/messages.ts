import type { FilePlan } from "../discovery/discovery-plan.js";

/** What the demo sends to a process of the chat, over the IPC channel of `fork`. */
export type RoomsOrder =
  | StartOrder
  /** All processes are up: use the rooms. Earlier, the first processes would open rooms that the others get. */
  | { readonly kind: "open" }
  | { readonly kind: "leave" };

export interface StartOrder {
  readonly kind: "start";
  /** The name of the process: `A`. */
  readonly name: string;
  /** The names of all processes. The chat opens when as many are up. */
  readonly processes: readonly string[];
  /** Its folder also gets the SQLite file of the rooms. */
  readonly discovery: FilePlan;
}

/** What a process of the chat reports. */
export type ReportBody =
  | { readonly event: "listening"; readonly address: string; readonly pid: number }
  /** The process is a member, and answers browsers on this port. */
  | { readonly event: "ready"; readonly port: number }
  | {
      readonly event: "opened";
      readonly room: string;
      readonly messages: number;
      /** Whether the room was handed over, or had only the SQLite file, as after a crash. */
      readonly source: "new" | "handover" | "file";
    }
  | { readonly event: "closed"; readonly room: string; readonly messages: number }
  | { readonly event: "failed"; readonly message: string };

/** With the time of `machineClock`. */
export type Report = ReportBody & { readonly at: number };
