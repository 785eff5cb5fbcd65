import { rmSync } from "node:fs";
import type { RegistryName } from "../registry/registries.js";
import type { RunningRegistry } from "../registry/start-registry.js";

/** How the nodes of one demo find each other. Sent to their processes, so it is plain data. */
export type DiscoveryPlan = MdnsPlan | FilePlan | RegistryPlan;

export interface MdnsPlan {
  readonly mechanism: "mdns";
  readonly service: string;
  /** The address of the only interface to use. */
  readonly interface: string;
  /** A UDP port for this demo alone, so that two demos do not find each other. */
  readonly port: number;
}

export interface FilePlan {
  readonly mechanism: "file";
  /** A temporary folder for this demo alone. */
  readonly folder: string;
  /** The file in that folder that lists the nodes. */
  readonly file: string;
}

export interface RegistryPlan {
  readonly mechanism: RegistryName;
  readonly url: string;
  /** A service name for this demo alone, so that two demos do not find each other. */
  readonly service: string;
  /** Whether the demo started the registry. */
  readonly own: boolean;
}

export function describePlan(plan: DiscoveryPlan): string {
  if (plan.mechanism === "file") return `the watched file ${plan.file}`;
  if (plan.mechanism !== "mdns") return `${plan.mechanism} at ${plan.url}${plan.own ? ", started by the demo" : ""}`;
  return `mDNS on the loopback interface (${plan.interface}, UDP port ${plan.port})`;
}

/** Removes the folder of a file plan. Idempotent. */
export function removeFolder(plan: DiscoveryPlan): void {
  if (plan.mechanism === "file") rmSync(plan.folder, { recursive: true, force: true, maxRetries: 3 });
}

export interface ChosenDiscovery {
  readonly plan: DiscoveryPlan;
  /** A deviation from the default to tell the user about. */
  readonly note?: string;
  /** The registry that was started for the demo. The caller stops it. */
  readonly registry?: RunningRegistry;
}
