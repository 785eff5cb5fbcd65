import { DiscoveryError } from "../contract/discovery-error.js";
import { VERSION } from "../version.js";

/** The property of a system that has the version of its package. Every release has to keep this key. */
export const SYSTEM_VERSION = Symbol.for("@rollcall/cluster.version");

/**
 * Refuses a system of another version than the calling package. Such packages use each other's internals, and pnpm and
 * Yarn install a wrong mix with only a warning.
 *
 * @param name the calling package. It depends on exactly its own version of core, so `VERSION` is its version
 * @param system a value without a version passes, so that the caller can say what else is wrong with it
 * @throws DiscoveryError `INVALID_OPTION`
 */
export function requireSameVersion(name: string, system: unknown): void {
  const version: unknown = Object(system)[SYSTEM_VERSION];
  if (version === undefined || version === VERSION) return;
  throw new DiscoveryError(
    "INVALID_OPTION",
    `${name} ${VERSION} does not work with @rollcall/cluster ${version}. Install the same version of both packages.`,
  );
}
