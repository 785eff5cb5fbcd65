/**
 * Failure detection by SWIM with Lifeguard, as a pure state machine.
 *
 * @packageDocumentation
 */

export type { DoubtExplanation, SwimExplanation } from "./explanation.js";
export {
  type Ack,
  type Gossip,
  type IndirectAck,
  KIND as SWIM_MESSAGE_KIND,
  LIMITS as SWIM_LIMITS,
  type Nack,
  type Ping,
  type PingRequest,
  type Reachability,
  STATUS as SWIM_STATUS,
  type Status,
  type SwimMessage,
  type Update,
} from "./messages/message.js";
export { readMessage as readSwimMessage } from "./messages/read-message.js";
export type { SwimOptions, SwimOptionsInput } from "./options/options.js";
export { SWIM_PRESETS } from "./options/presets.js";
export { resolveOptions as resolveSwimOptions } from "./options/resolve-options.js";
export { isSwimError, SwimError, type SwimErrorCode } from "./options/swim-error.js";
export { noticeMs as swimNoticeMs } from "./probing/roll-call.js";
export type { SwimCounters } from "./state/counters.js";
export type { ReachabilityDirective, RedialDirective, SendDirective, SwimDirective } from "./state/directive.js";
export type { ReachabilityReason } from "./state/member.js";
export { type Evidence, pauseMs as swimPauseMs, Swim, type SwimContext } from "./swim.js";
