import type { Clock, Random } from "@rollcall/core";
import type { Logger, Transport } from "@rollcall/membership/internal";
import type { InjectionToken } from "tsyringe";

/** The parts of a system that can be replaced. The join scheduler has its own tokens: `JOIN_TOKENS`. */
export interface ClusterCollaborators {
  /** Default: the monotonic clock of the process. */
  readonly clock: Clock;
  /** Default: `Math.random`. Use a seeded source for repeatable runs. */
  readonly random: Random;
  /** Creates the node's id, 16 hexadecimal digits. Default: 64 bits of the cryptographic random source. */
  readonly nodeId: () => string;
  /** Creates 32 bytes for one handshake with a secret. Default: the cryptographic random source. */
  readonly nonce: () => Uint8Array;
  /**
   * Default: TCP. With another transport, a node beyond loopback still needs a secret or `settings.insecure`, and a
   * singleton still needs a strategy for partitions. Only a simulation, which replaces `clock` too, needs neither.
   */
  readonly transport: Transport;
  /** Default: `settings.logger`. */
  readonly logger: Logger;
}

const token = <Name extends keyof ClusterCollaborators>(name: Name): InjectionToken<ClusterCollaborators[Name]> =>
  // Registered symbols, because two copies of this package may be installed.
  Symbol.for(`@rollcall/cluster.${name}`);

/** Tokens for `settings.register`, to replace parts of the system. */
export const CLUSTER_TOKENS = Object.freeze({
  clock: token("clock"),
  random: token("random"),
  nodeId: token("nodeId"),
  nonce: token("nonce"),
  transport: token("transport"),
  logger: token("logger"),
}) satisfies { readonly [Name in keyof ClusterCollaborators]: InjectionToken<ClusterCollaborators[Name]> };
