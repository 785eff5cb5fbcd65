/**
 * What the packages of Rollcall share. Not for programs or plugins: any release may change it.
 *
 * @packageDocumentation
 */

export { outcomesOf, summariseCalls } from "./findings/calls.js";
export { codesOf } from "./findings/codes.js";
export { alarmText, entityFacts, KEY_LISTS, REPAIRS, repairText } from "./findings/entity-text.js";
export { failingNodesText } from "./findings/failing-nodes.js";
export { processText } from "./findings/processes.js";
export { extensionsOf, jobsOf } from "./findings/reported.js";
export { spareNotes } from "./findings/spares.js";
export { refusalsText } from "./findings/storage.js";
