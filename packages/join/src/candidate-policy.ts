import type { Random, ServiceInstance } from "@rollcall/core";
import type { CandidatePolicy } from "./collaborators.js";

const RANDOM = new WeakSet<CandidatePolicy>();

/** Whether a policy can choose many attempts ahead. Any other policy is asked whenever an attempt can start. */
export const isRandomOrder = (policy: CandidatePolicy): boolean => RANDOM.has(policy);

/** Chooses random candidates, so that nodes with the same listing do not all dial the same peers. The default. */
export function randomOrder(random: Random): CandidatePolicy {
  const policy: CandidatePolicy = {
    choose(candidates, room) {
      // A partial Fisher–Yates shuffle, because there can be thousands of candidates and room for three.
      const pool = [...candidates];
      const count = Math.min(room, pool.length);
      for (let index = 0; index < count; index++) {
        const other = index + Math.floor(random() * (pool.length - index));
        const chosen = pool[other] as ServiceInstance;
        pool[other] = pool[index] as ServiceInstance;
        pool[index] = chosen;
      }
      return pool.slice(0, count);
    },
  };
  RANDOM.add(policy);
  return policy;
}

/**
 * The delay before a member dials a newly listed endpoint.
 *
 * All members see a new node at the same time. The node sees them, too, and usually joins before any of them has to
 * act. So the delays are random, and few of them are short. This is the feedback suppression of multicast protocols
 * (Nonnenmacher and Biersack, "Scalable Feedback for Large Groups", 1999; the feedback timer of RFC 4654): `T · (1 +
 * ln x / ln n)` with x uniform in (0, 1]. With `T = spreadMs · log2 n` it becomes `spreadMs · log2(n · x)`, or 0 if
 * that is negative. For any number of members n:
 *
 * - At most `2^(t / spreadMs)` members are expected to have dialled after t ms: 1 at once, 2 within `spreadMs`.
 * - The probability that no member has dialled after t ms is below `exp(−2^(t / spreadMs))`: 14 % after `spreadMs`, 2
 *   % after twice that time.
 * - No member waits longer than `spreadMs · log2 n`. This limits the time until a partition heals.
 *
 * @param members number of members, including this node, at least 2
 * @returns milliseconds, 0 to `spreadMs · log2(members)`
 */
export function spreadDelayMs(members: number, spreadMs: number, random: Random): number {
  const x = 1 - random();
  return Math.max(0, spreadMs * Math.log2(members * x));
}
