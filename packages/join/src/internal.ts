/**
 * What the packages of Rollcall share. Not for programs or plugins: any release may change it.
 *
 * @packageDocumentation
 */
export { type JoinCollaborators, registerJoinDefaults } from "./composition.js";
