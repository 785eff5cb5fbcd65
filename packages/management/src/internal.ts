/**
 * What the packages of Rollcall share. Not for programs or plugins: any release may change it.
 *
 * @packageDocumentation
 */
export { extensionsOf, jobsOf } from "./findings/reported.js";
export { refusalsText } from "./findings/storage.js";
