/**
 * What the packages of Rollcall share. Not for programs or plugins: any release may change it.
 *
 * @packageDocumentation
 */

export { summariseCalls } from "./findings/calls.js";
export type { Finding } from "./findings/cluster-report.js";
export { codesOf } from "./findings/codes.js";
export { alarmText, entityFacts, KEY_LISTS, REPAIRS, repairText } from "./findings/entity-text.js";
export { failingNodesText } from "./findings/failing-nodes.js";
export { findAll } from "./findings/find-all.js";
export { processText } from "./findings/processes.js";
export { describeProtection } from "./findings/protection.js";
export { extensionsOf, jobsOf } from "./findings/reported.js";
export { membersOf, withReports } from "./findings/seen-by.js";
export { spareNotes } from "./findings/spares.js";
export { refusalsText } from "./findings/storage.js";
