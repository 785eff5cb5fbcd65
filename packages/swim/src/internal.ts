/**
 * What the packages of Rollcall share. Not for programs or plugins: any release may change it.
 *
 * @packageDocumentation
 */
export { resolveOptions as resolveSwimOptions } from "./options/resolve-options.js";
export { noticeMs as swimNoticeMs } from "./probing/roll-call.js";
export { pauseMs as swimPauseMs } from "./swim.js";
