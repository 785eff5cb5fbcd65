/**
 * The rule that gives a shard at most one owner among the members of a cluster:
 *
 *     A node starts a shard only when every other member has granted its claim.
 *     A member grants a claim only while it does not run the shard, and only if it knows the same members.
 *
 * The race for the shard: each node chooses the owner from its own view, and the views do not change at the same time.
 * Without the rule, B would start the shard at time 1, while A still runs it.
 *
 *     time  A, the owner             B, the next owner              C
 *     1     runs the shard           chooses itself, and claims
 *     2     holds the claim back     waits                          grants
 *     3     chooses B, and stops     waits
 *     4     grants                   waits
 *     5                              fetches the state, and starts
 *
 * Asking all members needs no agreement about the leader or the previous owner. These are the parts of the rule, and
 * where each is enforced. Names with `#` are methods of `OwnershipMachine`.
 *
 * 1. The claimant waits for all grants (`#isPermitted`), and for an unreachable member until that member is down.
 *    `grantorsOf` lists the members to ask, and leaves out only members that cannot own a shard. A grant counts only
 *    for the claim whose number it has (`#granted`).
 * 2. A member that runs the shard grants only after the shard has stopped (`#claimed`, `OwnershipMachine.stopped`).
 * 3. A member grants only to a claimant with the same {@link viewOf} (`#mayGrant`). Otherwise, when two clusters merge,
 *    the member could grant to one claimant of each.
 * 4. If two nodes claim at the same time, or two merged clusters each run the shard, the lower address wins
 *    (`#claimed`, `OwnershipProtocol.precedes`). To find such a rival, an owner sends its claim to each new member.
 * 5. A member that is down grants nothing, but may still run the shard. If the downing strategy keeps one side, no
 *    shard starts until that member has had time to stop (`ShardGroup.mayStart` and `mayGrant`). For those times, see
 *    `TakeoverWait` and `record/one-instance.ts` in the membership package.
 *
 * A member that does not host the type has no machine, and grants in `Ownership.receive`. It applies parts 3 and 5 only
 * if the strategy keeps one side, and only to a claimant that does not run the shard yet.
 *
 * Part 1 has two exceptions, both for stored types. The lock of the shard can stand in for the grants of silent members
 * (`LockInheritance`), and a cordoned host can give its grants in advance (`VacatedShards`).
 *
 * The race for the state: one node holds the state of the last owner, and says so in its grant. The claimant fetches
 * the state before it starts. But the state can move while the claimant collects the grants:
 *
 * 1. C grants without a state.
 * 2. A hands its state over to C.
 * 3. A grants without a state, or leaves. The claimant B would now start without the state.
 *
 * So the grants count only if no node has passed a state on (`#granted`, `#allGranted`) and no member has left
 * (`OwnershipMachine.review`) since the claim began. Otherwise the claimant asks all members again.
 */
import { combine, digestKey, EMPTY_DIGEST, hashText } from "@rollcall/membership/internal";

/** A digest of the members that a node knows. */
export function viewOf(selfId: string, others: ReadonlySet<string>): string {
  let whole = combine(EMPTY_DIGEST, hashText(selfId));
  for (const nodeId of others) whole = combine(whole, hashText(nodeId));
  return digestKey(whole);
}
