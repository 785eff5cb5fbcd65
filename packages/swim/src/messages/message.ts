/** The states of a member. Within one incarnation, a higher status overrides a lower one. */
export const STATUS = Object.freeze({ reachable: 0, suspect: 1, unreachable: 2 } as const);

export type Reachability = keyof typeof STATUS;

/** A {@link Reachability} on the wire. */
export type Status = (typeof STATUS)[Reachability];

/** The names, by {@link Status}. */
export const REACHABILITIES: readonly Reachability[] = Object.freeze(["reachable", "suspect", "unreachable"] as const);

/**
 * The state of a member, as nodes tell each other. A higher incarnation overrides a lower one; within an incarnation,
 * the higher status wins (SWIM, section 4.2). Only the member itself raises its incarnation.
 *
 * `suspecters` are the members that found the failure independently. Nodes merge these lists: more suspecters shorten
 * the suspicion.
 */
export type Update = readonly [id: string, incarnation: number, status: Status, suspecters?: readonly string[]];

/** Limits for received messages. They do not depend on the options. */
export const LIMITS = Object.freeze({
  /** Updates in one message. */
  updates: 64,
  /** Suspecters in one update. */
  suspecters: 16,
  /** UTF-16 code units in an id. */
  idLength: 128,
  /** The highest incarnation, sequence number and duration. */
  number: 0xffffffff,
});

export const NO_UPDATES: readonly Update[] = Object.freeze([]);

/** The first element of each message. */
export const KIND = Object.freeze({ ping: 0, ack: 1, pingRequest: 2, indirectAck: 3, nack: 4, gossip: 5 } as const);

/**
 * Asks for an ack. It tells the receiver in which state the sender has it, so that a suspected node can refute the
 * suspicion in its ack (Lifeguard's buddy system, section IV-C).
 */
export type Ping = readonly [
  kind: typeof KIND.ping,
  sequence: number,
  /** The sender's own incarnation. */
  incarnation: number,
  /** Incarnation and status of the receiver, as the sender knows them. */
  knownIncarnation: number,
  knownStatus: Status,
  updates: readonly Update[],
  /** The sender's round, if this is a regular probe; 0 in a roll call. */
  round?: number,
];

/** Answers a ping, with the sender's own incarnation. */
export type Ack = readonly [kind: typeof KIND.ack, sequence: number, incarnation: number, updates: readonly Update[]];

/** Asks the receiver to ping `target` for the sender. */
export type PingRequest = readonly [
  kind: typeof KIND.pingRequest,
  sequence: number,
  target: string,
  /** Milliseconds for which the sender waits for an answer. */
  withinMs: number,
  /**
   * 1 if the target refused a connection of the sender. The receiver then dials the target, too, unless it is
   * connected.
   */
  dial: 0 | 1,
  updates: readonly Update[],
];

/** Tells the requester that `target` has answered, with the target's incarnation. */
export type IndirectAck = readonly [
  kind: typeof KIND.indirectAck,
  sequence: number,
  target: string,
  incarnation: number,
  updates: readonly Update[],
];

/** Tells the requester that the target has not answered yet (Lifeguard, section IV-A). An ack can still follow. */
export type Nack = readonly [
  kind: typeof KIND.nack,
  sequence: number,
  /** 1 if the target's address has just refused a connection of the sender. */
  refused: 0 | 1,
  updates: readonly Update[],
];

/** Updates without a probe. */
export type Gossip = readonly [kind: typeof KIND.gossip, updates: readonly Update[]];

/**
 * The messages of the protocol: arrays of small numbers and strings, ready for MessagePack or JSON. `readSwimMessage`
 * checks received ones. Extra elements at the end are ignored, so that later versions can add some.
 */
export type SwimMessage = Ping | Ack | PingRequest | IndirectAck | Nack | Gossip;
