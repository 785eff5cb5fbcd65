import type { ClusterExplanation } from "@rollcall/cluster";

type RejectionCode = ClusterExplanation["refusals"][number]["code"];
type JoinSituation = ClusterExplanation["join"]["situation"]["code"];

export const BRIDGE_ADVICE =
  'A bridged container needs the address of its machine, bindHost = "0.0.0.0" ("::" with IPv6), and a published port.';

/** Why a node was refused, and what to do. Undefined if the refusal is part of normal operation. */
export const REFUSAL_ADVICE: Readonly<Record<RejectionCode, readonly [why: string, todo: string] | undefined>> = {
  UNAUTHENTICATED: [
    "it does not have the secret of the members",
    "Give it their secret (settings.secret) and their backend, or stop it if it does not belong here. For another environment, use another name of the system or another service, because only these separate the clusters of one backend.",
  ],
  CERTIFICATE_REFUSED: [
    "one side does not accept the certificate of the other",
    "Check the certificates, and the CAs that both sides trust (settings.tls).",
  ],
  INCOMPATIBLE_PROTOCOL: [
    "its version of Rollcall is too old or too new, or a transport does not encrypt",
    "Install the release of the members or the next one, or stop all nodes for the upgrade. With a secret, a transport of your own has to encrypt.",
  ],
  NOT_UNDERSTOOD: [
    "another program connects to this port",
    "Find that program by its address. It can be a node or a client whose settings.tls differs.",
  ],
  WRONG_SYSTEM: ["it belongs to another system", "Nothing, unless its system should have the name of this one."],
  WRONG_CLUSTER: [
    "it uses another database",
    "Nothing, if it has started on a copy of this one. Otherwise compare settings.backend.",
  ],
  SAME_ADDRESS: [
    "it advertises the address of a member",
    `Set its settings.node.host to an address that no other node has. ${BRIDGE_ADVICE}`,
  ],
  DUPLICATE_NODE_ID: ["its node id is that of a member", "Restart it."],
  NOT_ADMITTED: ["an admission hook refuses it", "See the reason that the hook gives."],
  TOMBSTONED: ["it belongs to another cluster after a partition", "Restart the nodes of the smaller cluster."],
  NODE_DOWN: ["it was removed from the cluster", "Restart it, unless it has left."],
  TOO_MANY_HANDSHAKES: ["too many nodes connect at once", "If it lasts, find out where they come from."],
  TOO_MANY_ASSOCIATIONS: [
    "a member has no connections left",
    "Raise settings.association.maxAssociations, or find out why so many nodes connect.",
  ],
  WRONG_TARGET: undefined,
  UNVERIFIED: undefined,
  SELF: undefined,
  NODE_LEAVING: undefined,
};

/** Why a node has found no other members, and what to do. */
export const JOIN_ADVICE: Readonly<Record<JoinSituation, readonly [why: string, todo: string]>> = {
  NOT_STARTED: ["it has not started to look for them", "Start the system."],
  STOPPED: ["it has stopped", "Start the process again."],
  JOINED: ["it has only just found them", "Wait a moment."],
  NO_DISCOVERY: ["it has no discovery", "Set settings.discovery, or call cluster.join with the address of a member."],
  DISCOVERY_PENDING: [
    "its discovery has not responded yet",
    "Wait a moment. If it lasts, check whether the registry responds.",
  ],
  DISCOVERY_FAILING: ["its discovery fails", "Correct what the error says."],
  NOTHING_LISTED: [
    "its discovery lists none",
    "Check whether the other nodes run, and are registered under the same name.",
  ],
  ONLY_SELF_LISTED: [
    "its discovery lists no other node",
    "Check whether the other nodes run, and are registered under the same name.",
  ],
  TRYING: ["it is still trying the listed ones", "Wait a moment."],
  REJECTED: ["the listed ones refuse it", "Correct what the reason says."],
  UNREACHABLE: [
    "none of the listed ones responds",
    "Check whether they run, and whether a firewall is between them and this node.",
  ],
};

/** In place of `UNREACHABLE` if all listed addresses accept connections, so that no firewall can be the cause. */
export const HANDSHAKE_ADVICE = [
  "the handshake with the listed ones fails",
  "Correct what the reason says: most often the port, a proxy, or settings.tls.",
] as const;

/** The same for an address that did not answer as a node does. */
export const NO_ANSWER_ADVICE = [
  "no node responds there",
  "Check whether one should run there. If not, its entry in the registry is outdated.",
] as const;
