import { readFileSync } from "node:fs";

/**
 * The version of this package, for code that runs on the sources. Undefined if there is no manifest. In the built
 * package, this module contains the version: `scripts/bundle.ts` replaces it.
 */
export function ownVersion(): string | undefined {
  try {
    const manifest = readFileSync(new URL("../package.json", import.meta.url), "utf8");
    return (JSON.parse(manifest) as { version?: string }).version;
  } catch {
    return undefined;
  }
}
