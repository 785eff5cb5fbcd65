import type { UnansweredAddress } from "@rollcall/membership";

/**
 * What decided the advertised host.
 *
 * - `setting`: `settings.node.host` is a name or an address
 * - `discovery`: the discovery knows where this instance runs
 * - `environment`: a variable of the platform names one of this machine's addresses
 * - `listed`: the discovery lists one of this machine's addresses
 * - `route`: the route to a listed node or to the registry starts at the address
 * - `only`: the machine has no other candidate
 */
export type AddressRule = "setting" | "discovery" | "environment" | "listed" | "route" | "only";

/** The addresses of a node, and what is wrong with them. */
export interface AddressExplanation {
  /** What other nodes dial: `host:port`. */
  readonly advertised: string;
  readonly listensOn: string;
  readonly rule: AddressRule;
  readonly because: string;
  /** Members that this node does not reach at their advertised address, and members that do not reach this node. */
  readonly unanswered: readonly UnansweredAddress[];
  /** Present while the machine no longer has the advertised address. */
  readonly lost?: string;
  /** Present if the registry has listed another node at the address of this one. */
  readonly shared?: { readonly code: "SAME_ADDRESS"; readonly nodeId: string; readonly message: string };
}
