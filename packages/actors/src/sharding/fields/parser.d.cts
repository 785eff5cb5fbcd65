/** Loads acorn at the first call. */
export function loadParser(): typeof import("acorn");
