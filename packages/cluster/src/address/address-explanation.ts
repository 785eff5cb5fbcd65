import type { AddressRule } from "@rollcall/core/address/internal";
import type { UnansweredAddress } from "@rollcall/membership/internal";

export type { AddressRule };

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
