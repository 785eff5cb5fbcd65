import type { ClusterExplanation, MemberStatus, Reachability } from "@rollcall/cluster";
import type { DiscoveryPlan } from "../discovery/discovery-plan.js";

/** An event of one node. Addresses are `host:port`. */
export type NodeEvent =
  | { readonly event: "listening"; readonly address: string; readonly incarnation: string; readonly pid: number }
  /** Its discovery lists new addresses. */
  | { readonly event: "found"; readonly addresses: readonly string[] }
  /** Its discovery no longer lists these addresses. */
  | { readonly event: "lost"; readonly addresses: readonly string[] }
  | {
      readonly event: "member";
      readonly address: string;
      readonly from: MemberStatus | undefined;
      readonly to: MemberStatus;
    }
  | { readonly event: "reachability"; readonly address: string; readonly reachability: Reachability }
  | { readonly event: "leader"; readonly address: string | undefined }
  /** The actor of the node at that address answered its call. */
  | { readonly event: "called"; readonly address: string; readonly answer: string }
  /** The watched actor of the node at that address terminated. */
  | { readonly event: "watch-fired"; readonly address: string; readonly reason: string }
  /** It now hosts the singleton, which continues at this count. */
  | { readonly event: "hosts"; readonly count: number }
  /** It no longer hosts the singleton. */
  | { readonly event: "rests" }
  | { readonly event: "explanation"; readonly explanation: ClusterExplanation }
  | { readonly event: "ended"; readonly reason: string }
  | { readonly event: "failed"; readonly message: string }
  /** The demo sent SIGKILL to its process. */
  | { readonly event: "killed"; readonly pid: number }
  /** The process ended. */
  | { readonly event: "exited"; readonly code: number | null; readonly signal: string | null };

/** An event of the demo itself. Steps count from 1. */
export type DemoEvent =
  | { readonly event: "opening"; readonly nodes: number; readonly discovery: DiscoveryPlan }
  | { readonly event: "note"; readonly text: string }
  | { readonly event: "step"; readonly step: number; readonly of: number; readonly title: string }
  /** One goal of a step was reached. */
  | { readonly event: "goal"; readonly step: number; readonly goal: string }
  | { readonly event: "step-done"; readonly step: number; readonly tookMs: number }
  | {
      readonly event: "step-failed";
      readonly step: number;
      readonly title: string;
      readonly afterMs: number;
      readonly missing: readonly string[];
    }
  | {
      readonly event: "summary";
      readonly ok: boolean;
      readonly stepsDone: number;
      readonly steps: number;
      readonly tookMs: number;
    };

/** An event of a node, with the node's name and the time in milliseconds since the demo began. */
export type NodeEntry = NodeEvent & { readonly at: number; readonly node: string };

export type RunEntry = DemoEvent & { readonly at: number };

export type TimelineEntry = NodeEntry | RunEntry;
