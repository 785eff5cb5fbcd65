/** The minor version of the protocol that brought each feature. All code that depends on a peer's version names one. */
const FEATURES = Object.freeze({
  /** A leaving node says that it has handled its last call. */
  farewells: 2,
  /** The states of singletons have messages of their own, instead of being part of a grant. */
  stateMessages: 2,
  /** Two nodes agree to replace a connection. */
  renewals: 3,
  /** Nodes acknowledge frames about actors, and repeat lost ones. */
  acknowledgements: 4,
  /** A node says that it does not use an extension. */
  absence: 5,
  entities: 5,
  /** A frame without records acknowledges others, also while the own ones have to wait. */
  bareAcknowledgements: 6,
  /** A node tells a peer that its advertised address does not answer. */
  addressReports: 7,
  /** Nodes report broken links, and tell new members of recent downings. */
  downingReports: 7,
  /** Large values travel in parts. */
  parts: 7,
  /** Nodes run what `defineExtension` defines. */
  extensions: 7,
  /** All members keep the notes of singletons, such as the progress of a job. */
  singletonNotes: 7,
  /** `has()` and `keys()` of entities, and shards that stay on their node. */
  shardQueries: 7,
  /** Alarms travel with the state of a singleton, and calls can fail with the codes of stores. */
  storage: 7,
  /** Hosts of entities wait as spares, and inherit the seats of others. */
  seats: 8,
  /** Nodes say whether they keep the cluster record, and stand in for a member that lacks the registry. */
  record: 9,
  /** Nodes serve clients, which are not members. */
  clients: 9,
  /** A pool can take a call back from a mailbox, for an actor that is idle. */
  recalls: 9,
  /** Stored actors have lists, receipts and sends. */
  sections: 9,
  /** Errors of methods have their causes, and a node says what a slow call waits for. */
  diagnoses: 9,
  /** Stored actors keep long backlogs of sends in pages. */
  backlogs: 10,
  /** Handed-over states name the store whose records go with them. */
  storeOfStates: 10,
  /** One claim or grant can be about many shards. */
  shardSets: 10,
  /** Stored actors have tasks. */
  tasks: 11,
  /** The next owner of a shard asks the previous owner for its lock. */
  lockHandover: 11,
  /** One claim or grant can be about many types. */
  typeLists: 12,
  /** Nodes forget the numbers of actors' names without a new epoch. */
  forgottenNames: 13,
});

export type ProtocolFeature = keyof typeof FEATURES;

/** @param minorVersion that of a peer; 0 before the first connection, which supports nothing */
export function supports(minorVersion: number, feature: ProtocolFeature): boolean {
  return minorVersion >= FEATURES[feature];
}

/** Whether a peer is known not to support a feature. False before the first connection. */
export function lacks(minorVersion: number, feature: ProtocolFeature): boolean {
  return minorVersion > 0 && !supports(minorVersion, feature);
}
