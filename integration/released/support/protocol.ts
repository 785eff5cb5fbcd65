import type { TlsSettings } from "@rollcall/cluster";
import type { AdapterSetup } from "../../harness/processes/parent.ts";

/** The argument of a node process, as JSON. */
export interface NodeSetup {
  readonly port: number;
  /** Addresses of contact points. */
  readonly contacts?: readonly string[];
  readonly discovery?: AdapterSetup | undefined;
  /** How many nodes have to be present before the first becomes up. */
  readonly formationOf?: number;
  readonly secret?: string;
  readonly tls?: TlsSettings;
  readonly transition?: "secret" | "tls";
  /** Whether the node can host the singleton, or only calls it. */
  readonly hosts?: boolean;
  /** What the node says about itself. */
  readonly zone?: string;
  /** A file for leases, which all nodes with this setting share. */
  readonly lease?: string;
  /** An adapter's lease, which the program takes and releases on request. */
  readonly registryLease?: AdapterSetup;
  /** The additional size of the singleton's state, in bytes. */
  readonly ballast?: number;
  readonly callTimeoutMs?: number;
}

/** The membership as a process sees it. */
export interface View {
  /** Each as `127.0.0.1:7337 up`, in the same order in all processes. */
  readonly members: readonly string[];
  /** The address of the leader. */
  readonly leader: string | undefined;
}

/** A number from the singleton, and the address of its host. */
export interface NumberGiven {
  readonly number: number;
  readonly by: string;
  /** The fencing token of the instance. Undefined if its host has no lease. */
  readonly fence?: number;
}
