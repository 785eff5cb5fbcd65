import { SWIM_PRESETS, type SwimOptions } from "@rollcall/swim";
import type { Logger } from "../logging/logger.js";
import { digestKey, hashText } from "../members/digest.js";
import type { UniqueNode } from "../members/node.js";
import type { MembershipSettings } from "./membership-settings.js";

/** The settings that have to be the same on all nodes, by their names below `settings`, as strings for people. */
export type SharedValues = Readonly<Record<string, string>>;

/** A setting in which members differ from this node. */
export interface SettingDifference {
  /** Its name below `settings`, such as `downing`. */
  readonly setting: string;
  readonly here: string;
  readonly there: string;
  /** The members with that value that this node has been connected to: `system@host:port#id`. */
  readonly nodes: readonly string[];
}

/** Longer values are cut, and end with their hash. */
const MAX_VALUE_LENGTH = 300;

/** The names of the options by which a backend selects instances begin so. Members may differ in these. */
const SELECTION_PREFIX = "backend.";

/** @param selection see `BackendParts.selection` */
export function selectionValues(selection: Readonly<Record<string, string | undefined>> = {}): SharedValues {
  return Object.fromEntries(
    Object.entries(selection).map(([option, value]) => [
      SELECTION_PREFIX + option,
      value === undefined ? "not set" : JSON.stringify(value),
    ]),
  );
}

const DIFFERENT_SETTING = {
  message: "a setting that has to be the same on all nodes differs",
  advice: "use the same value on all nodes; during a rolling change, this ends with the last restart",
};
const DIFFERENT_SELECTION = {
  message: "the backend of another member selects other instances, but both nodes are in one cluster",
  advice: "nothing, if the nodes belong together. Only the name of the system or the option service separates clusters",
};

export function sharedValues(settings: MembershipSettings): SharedValues {
  const { admission, downing, failureDetector, formation, leadership } = settings;
  const guard = formation.lease ?? (downing.keepsOneSide ? downing.lease : undefined);
  return {
    downing: `${downing.name}${listed(Object.entries(downing.options ?? {}))}`,
    failureDetector: describeDetector(failureDetector),
    "formation.minimumMembers": String(formation.minimumMembers),
    "formation.lease": guard === undefined ? "not set" : "set",
    "leadership.minimumMembers": String(leadership.minimumMembers),
    "leadership.keepBelowMinimum": String(leadership.keepBelowMinimum),
    admission: admission === undefined ? "not set" : "set",
  };
}

/** Finds the members whose shared settings differ. The handshake has a hash, and the values follow only if it differs. */
export class SharedSettings {
  readonly values: SharedValues;
  readonly hash: string;
  readonly #logger: Logger;
  /** By setting and the other value. */
  readonly #differences = new Map<string, Omit<SettingDifference, "nodes"> & { nodes: Map<string, UniqueNode> }>();

  constructor(values: SharedValues, logger: Logger) {
    const short = (value: string) =>
      value.length <= MAX_VALUE_LENGTH ? value : `${value.slice(0, MAX_VALUE_LENGTH - 20)}… ${hashOf(value)}`;
    this.values = Object.fromEntries(Object.entries(values).map(([name, value]) => [name, short(value)]));
    this.hash = hashOf(JSON.stringify(this.values));
    this.#logger = logger;
  }

  /** Warns once for each setting and value. Settings that only one of the two versions compares are left out. */
  compare(peer: UniqueNode, theirs: Readonly<Record<string, unknown>>): void {
    for (const [setting, here] of Object.entries(this.values)) {
      const given = theirs[setting];
      if (typeof given !== "string" || given === here) continue;
      // The value is displayed, also on terminals.
      const there = given.slice(0, MAX_VALUE_LENGTH).replace(/\p{Cc}+/gu, " ");
      const key = `${setting} ${there}`;
      const difference = this.#differences.getOrInsertComputed(key, () => ({ setting, here, there, nodes: new Map() }));
      if (difference.nodes.size === 0) {
        const { advice, message } = setting.startsWith(SELECTION_PREFIX) ? DIFFERENT_SELECTION : DIFFERENT_SETTING;
        const details = { setting: `settings.${setting}`, here, there, peer: peer.toString(), advice };
        this.#logger.warn(details, message);
      }
      difference.nodes.set(peer.id, peer);
    }
  }

  differs(nodeId: string, setting: string): boolean {
    return [...this.#differences.values()].some((each) => each.setting === setting && each.nodes.has(nodeId));
  }

  forget(nodeId: string): void {
    for (const [key, { nodes }] of this.#differences) {
      if (nodes.delete(nodeId) && nodes.size === 0) this.#differences.delete(key);
    }
  }

  /** The kinds are apart, because members may differ in a selection, while a different setting is a mistake. */
  explain(kind: "settings" | "selections" = "settings"): SettingDifference[] {
    return [...this.#differences.values()]
      .filter(({ setting }) => setting.startsWith(SELECTION_PREFIX) === (kind === "selections"))
      .map((each) => ({ ...each, nodes: [...each.nodes.values()].map(String) }));
  }
}

/** The nearest preset, and the options that differ from it. */
function describeDetector(options: SwimOptions): string {
  const described = Object.entries(SWIM_PRESETS).map(([name, preset]) => {
    const changed = Object.entries(options).filter(([key, value]) => {
      return value !== undefined && preset[key as keyof SwimOptions] !== value;
    });
    return `${name}${listed(changed)}`;
  });
  return described.reduce((a, b) => (b.length < a.length ? b : a));
}

function listed(options: readonly (readonly [string, unknown])[]): string {
  const sorted = options.map(([name, value]) => `${name}: ${String(value)}`).sort();
  return sorted.length === 0 ? "" : ` { ${sorted.join(", ")} }`;
}

function hashOf(text: string): string {
  return digestKey(hashText(text)).replace(/\W/g, "").slice(0, 8);
}
