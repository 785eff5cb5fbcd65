import { KIND, NO_UPDATES, STATUS } from "../messages/message.js";
import type { SwimOptions } from "../options/options.js";
import type { ProtocolTime } from "../timing/protocol-time.js";
import type { TimerQueue } from "../timing/timer-queue.js";
import type { MutableCounters } from "./counters.js";
import type { Dissemination } from "./dissemination.js";
import type { Exchanges } from "./exchanges.js";
import type { LocalHealth } from "./local-health.js";
import type { Member } from "./member.js";
import type { Members } from "./members.js";
import type { Outbox } from "./outbox.js";

/** State that the parts of one failure detector share. All times in it are protocol time. */
export interface Context {
  readonly options: SwimOptions;
  readonly random: () => number;
  /** Bytes received from a member over its connection, if known. */
  readonly received: (id: string) => number | undefined;
  /** See `SwimContext.isConnected`. */
  readonly isConnected?: ((id: string) => boolean) | undefined;
  /** See `SwimContext.ownsNothing`. */
  readonly ownsNothing?: (() => boolean) | undefined;
  /** See `SwimContext.isOverloaded`. */
  readonly isOverloaded?: (() => boolean) | undefined;
  readonly time: ProtocolTime;
  readonly timerQueue: TimerQueue;
  /** Timers by the clock, which goes on during a stall. */
  readonly deadlines: TimerQueue;
  readonly health: LocalHealth;
  /** This node's own record. It is not in {@link members}, and always reachable. */
  readonly self: Member;
  readonly members: Members;
  readonly dissemination: Dissemination;
  readonly exchanges: Exchanges;
  readonly counters: MutableCounters;
  readonly outbox: Outbox;
  /** Called when a probe has failed, and one of its helpers was silent, too. */
  readonly onDoubt?: () => void;
}

/** Returns a function that tells whether any data has come from the member since this call. */
export function listenTo({ received }: Context, { id }: Member): () => boolean {
  const before = received(id);
  return () => received(id) !== before;
}

/**
 * Sends a ping with the member's own state and piggybacked updates.
 *
 * @param round the round of the regular probes, if the ping is one of them
 */
export function sendPing(context: Context, member: Member, sequence: number, round?: number): void {
  const { self, options, dissemination, outbox, time } = context;
  // An unreachable member probably gets nothing, so updates to it would be counted as sent without effect.
  const isThere = member.status !== STATUS.unreachable;
  const updates = isThere ? dissemination.take(options.maxUpdatesPerMessage, time.now) : NO_UPDATES;
  const [incarnation, status] = options.buddy ? [member.incarnation, member.status] : [0, STATUS.reachable];
  if (member.suspicion !== undefined) member.suspicion.told = true;
  const ping = [KIND.ping, sequence, self.incarnation, incarnation, status, updates] as const;
  outbox.send(member.id, round === undefined ? ping : [...ping, round]);
}
