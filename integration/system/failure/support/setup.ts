import type { DowningStrategy, MemberStatus, Reachability, SwimOptions, Termination } from "@rollcall/cluster";
import type { AdapterSetup } from "../../../harness/processes/parent.ts";

/** The names of the strategies in a process's setup. */
export type StrategyName = "timeoutDowning" | "keepMajority" | "staticQuorum" | "keepOldest" | "downAll" | "noDowning";

/** Creates a strategy from its options. */
export type StrategyFactory = (options: object) => DowningStrategy;

/** The setup of a process, as JSON. All other settings keep their defaults. */
export interface Setup {
  readonly host?: string;
  readonly port: number;
  readonly bindPort?: number;
  /** Addresses of other nodes. */
  readonly contacts: readonly string[];
  /** Replaces `contacts`. */
  readonly discovery?: AdapterSetup;
  /** Changes to the default preset. */
  readonly failureDetector?: Partial<SwimOptions>;
  readonly downing?: readonly [name: StrategyName, options?: object];
  /** How many nodes have to be present before the first becomes up. */
  readonly formationOf?: number;
  /** `report` prints a line and shuts the system down, as an application's function would. */
  readonly onDown?: "shutdown" | "report";
  readonly onDownDelayMs?: number;
  /** How long SIGUSR2 blocks the event loop, in milliseconds. */
  readonly stallMs?: number;
}

/** A member as seen by a process. */
export interface Seen {
  readonly id: string;
  readonly address: string;
  readonly status: MemberStatus;
  readonly reachability: Reachability;
}

/** The membership as seen by a process at one moment. */
export interface View {
  readonly kind: "view";
  /** The time on the machine's monotonic clock, in milliseconds. */
  readonly at: number;
  /** The change that caused this view, such as `id down` or `id unreachable`, if there was one. */
  readonly change?: string;
  readonly members: readonly Seen[];
  /** The id of the leading node. */
  readonly leader?: string;
  /** Whether this node leads and knows that all others have the same membership. */
  readonly leads: boolean;
}

/** The output of a process, as lines of JSON. */
export type Line =
  | { readonly kind: "listening"; readonly address: string; readonly id: string }
  | View
  | { readonly kind: "stalled" }
  | { readonly kind: "on-down" }
  | { readonly kind: "terminated"; readonly reason: Termination["reason"] };
