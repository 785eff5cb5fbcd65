import { describeValue } from "@rollcall/core/internal";
import { type ActorRef, type AnyActor, invalidInput, type RUNTIME } from "../../kernel/index.js";

declare const ACTOR_TYPE: unique symbol;

/** Identifies a group of registered actors. The same on all nodes. */
export interface ReceptionKey<Actor extends AnyActor = AnyActor> {
  readonly id: string;
  /** Not present at run time. Lets the compiler distinguish keys for different actors. */
  readonly [ACTOR_TYPE]?: Actor;
  /** @internal */
  readonly [RUNTIME]?: unknown;
}

/** Maximum length of a key's id, in characters. */
const MAX_LENGTH = 256;

/** @throws ActorError `INVALID_OPTION` */
export function checkKeyId(id: string): void {
  if (typeof id === "string" && id.length > 0 && id.length <= MAX_LENGTH && !id.startsWith("$")) return;
  const wanted = `use 1 to ${MAX_LENGTH} characters, and do not begin with $`;
  throw invalidInput(`${describeValue(id)} is not a valid id for a key: ${wanted}.`);
}

/**
 * The registration of an actor. The registration ends when the actor stops or when you call `unregister()`. You can
 * call `unregister()` more than once.
 */
export interface RegistrationHandle extends Disposable {
  unregister(): void;
}

/** Finds actors on all nodes of the cluster by key: `system.receptionist`. */
export interface Receptionist {
  /**
   * Registers an actor of this node under a key, until the actor stops or is unregistered. An actor can have several
   * keys. If you register an actor twice under the same key, the actor is listed once.
   *
   * @throws ActorError `NOT_LOCAL` for an actor of another node, `UNKNOWN_ACTOR` if the actor has stopped, or
   * `SHUT_DOWN`
   */
  register<Actor extends AnyActor>(key: ReceptionKey<Actor>, actor: ActorRef<Actor>): RegistrationHandle;
  /**
   * The registered actors that this node knows. The order is the same on all nodes.
   *
   * The list is frozen. A new registration reaches the other nodes in about the time of one message. The actors of an
   * unreachable node stay listed until the node is down.
   */
  lookup<Actor extends AnyActor>(key: ReceptionKey<Actor>): readonly ActorRef<Actor>[];
  /**
   * Yields all registered actors now, and again after each change. A slow reader gets the newest listing only. Ends
   * when the system has terminated.
   */
  listing<Actor extends AnyActor>(
    key: ReceptionKey<Actor>,
  ): AsyncIterableIterator<readonly ActorRef<Actor>[], undefined>;
}

/** The part `actors.receptionist` of `explain()`. */
export interface ReceptionistExplanation {
  /** Number of registrations of this node, and of all nodes that this one knows. */
  readonly registered: { readonly here: number; readonly known: number };
  /** Number of messages of each kind that this node has sent, and of the registrations in them. */
  readonly sent: Readonly<Record<"digests" | "offers" | "pulls" | "parts" | "registrations", number>>;
}
