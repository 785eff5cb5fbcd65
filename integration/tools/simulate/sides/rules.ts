/** The invariants of the scenarios with sides. */
export const SIDE_RULES = Object.freeze({
  oneInstance: "the old owner stops before the new one starts",
  downStops: "a node that is down runs nothing",
  oneCluster: "one cluster remains, with all nodes and a singleton",
  largerStays: "the larger side stays, with all its nodes",
  oneSide: "one side of a long partition goes on",
  inTime: "a dead member is down in time, and its singleton runs again",
  joinsInTime: "nodes that are not up delay nothing",
  links: "broken links are resolved in time",
});
