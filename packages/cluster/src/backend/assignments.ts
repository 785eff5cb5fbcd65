import { ClusterError, defaultDowning } from "@rollcall/membership/internal";
import type { ClusterSettings } from "../settings.js";

/** The settings that a backend can fill. */
const FILLED = [
  "discovery",
  "lease",
  "downing",
  "failureDetector",
  "leadership.minimumMembers",
  "node.host",
  "node.hostTimeoutMs",
  "node.port",
  "secret",
  "transition",
  "insecure",
] as const;

export type Filled = (typeof FILLED)[number];

/** The object that has a setting, and its name there. */
export function placeOf(settings: ClusterSettings, path: Filled): [Record<string, unknown>, string] {
  const [first, second] = path.split(".") as [keyof ClusterSettings, string?];
  return second === undefined ? [settings as never, first] : [Object(settings[first]), second];
}

/**
 * Runs `configure`, and finds out which settings it has set. A comparison would miss those that it sets to their default.
 */
export async function assignedBy(
  configure: (settings: ClusterSettings) => unknown,
  settings: ClusterSettings,
): Promise<Set<Filled>> {
  if (typeof configure !== "function") {
    const example = "(settings) => { settings.node.port = 7337; }";
    throw new ClusterError(
      "INVALID_SETTING",
      `The second argument of ClusterSystem.start has to be a function, such as ${example}`,
    );
  }
  const assigned = new Set<Filled>();
  const watched = FILLED.map((path) => {
    const [group, name] = placeOf(settings, path);
    const first = group[name];
    const set = (value: unknown) => {
      assigned.add(path);
      Object.defineProperty(group, name, { value, writable: true });
    };
    Object.defineProperty(group, name, { get: () => first, set });
    return { path, group, name, first };
  });
  await configure(settings);
  for (const { first, group, name, path } of watched) {
    if (!assigned.has(path)) Reflect.defineProperty(group, name, { value: first, writable: true });
    // The program may have replaced the group with a changed copy.
    if (placeOf(settings, path)[0][name] !== first) assigned.add(path);
  }
  // This strategy leaves the choice to a backend.
  if (settings.downing === defaultDowning()) assigned.delete("downing");
  return assigned;
}
