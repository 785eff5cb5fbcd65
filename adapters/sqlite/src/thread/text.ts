import { readFileSync } from "node:fs";

/**
 * `main.ts` as one script. A user's bundler would lose a file, and may rewrite a function.
 *
 * Reads what the last build has made, for tests that run on the sources. In the built package, this module contains the
 * text: `scripts/lib/embedded.ts` replaces it.
 */
export function threadText(): string {
  return readFileSync(new URL("../../../../.cache/sqlite-thread.js", import.meta.url), "utf8");
}
