import type { DrainingStreams } from "@rollcall/actors/internal";
import type { Logger } from "@rollcall/membership/internal";
import type { Termination } from "./node-ending.js";

/** What `gracefulShutdown` needs of a node. */
export interface Stopping {
  readonly logger: Logger;
  /** Whether the process is about to end. The node itself goes on as before. */
  isStopping: boolean;
  /** Resolves when the node has learned that it is down, if it is going to shut down for that. */
  readonly downed: Promise<void>;
  /** Whether the leave has given up a call or a hook of an actor. */
  hasCutActors(): boolean;
  /** Tells pools to avoid this node. Returns undefined if the node has no actors. */
  beginDraining?(): DrainingStreams | undefined;
  /** Whether another member is up. */
  isSurvived(): boolean;
  /** Like `shutdown`, with a deadline. */
  leave(withinMs: number): Promise<void>;
  /** Like `system.terminated`, but reading it does not count as handling the end. */
  readonly terminated: Promise<Termination>;
  /** Whether the program learns that the node has ended. If not, a downed node logs an error. */
  isEndHandled: boolean;
  /** What `gracefulShutdown` does after this node is downed. */
  whenDowned?: "exit" | "restart" | undefined;
  /** Whether the node has ever been up. */
  wasUp: boolean;
  /** `settings.development`. */
  readonly isDevelopment: boolean;
  /** Ends the node for its successor in this process. `gracefulShutdown` puts its own steps here. */
  makeWay: () => Promise<unknown>;
}
