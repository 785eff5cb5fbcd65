/**
 * Makes projects for new discovery plugins. Not for programs: run `npm create @rollcall/discovery`.
 *
 * @packageDocumentation
 */
export { createProject, type ProjectOptions } from "./create-project.js";
export { type ProjectNames, projectNames } from "./project-name.js";
