import type { Context } from "../state/context.js";
import type { Member } from "../state/member.js";
import { cancel, type Timer } from "../timing/timer-queue.js";
import type { OutOfTurnProbes } from "./out-of-turn-probes.js";

/** Number of members that are probed at a time, and number of quick probes for each. */
const MEMBERS_AT_A_TIME = 4;
const QUICK_PROBES = 10;

/**
 * Keeps probing unreachable members, because `unreachable` is not final: frequently at first, so that a wrong result
 * is soon withdrawn, then one member per protocol period. The regular probes leave these members out, so that failed
 * members do not delay the detection of new failures.
 */
export class Rechecks {
  readonly #context: Context;
  readonly #checks: OutOfTurnProbes;
  /** In the order of the next probes. */
  readonly #unreachable = new Set<Member>();
  /** Members that are probed frequently, with the number of probes left. */
  readonly #fresh = new Map<Member, number>();
  #next: Timer | undefined;

  constructor(context: Context, checks: OutOfTurnProbes) {
    this.#context = context;
    this.#checks = checks;
  }

  add(member: Member): void {
    this.#unreachable.add(member);
    if (!this.#isMyTurn(1)) return;
    this.#fresh.set(member, QUICK_PROBES);
    if (this.#next?.run === undefined) this.#schedule();
  }

  delete(member: Member): void {
    this.#unreachable.delete(member);
    this.#fresh.delete(member);
    if (this.#fresh.size === 0) cancel(this.#next);
  }

  /** Probes the member that has waited longest. */
  tryNext(): void {
    if (!this.#isMyTurn(this.#unreachable.size)) return;
    for (const member of this.#unreachable) {
      this.#unreachable.delete(member);
      this.#unreachable.add(member);
      this.try(member);
      return;
    }
  }

  try(member: Member): void {
    if (member.connected === false) this.#context.outbox.redial(member.id);
    this.#checks.recheck(member);
  }

  /** Only a few nodes on average probe each member, so that a returning member is not overloaded. */
  #isMyTurn(members: number): boolean {
    const { members: others, options, random } = this.#context;
    return random() * others.size < members * Math.max(1, options.checkers);
  }

  #schedule(): void {
    const { timerQueue, options, time } = this.#context;
    this.#next = timerQueue.add(time.now + options.recheckIntervalMs, () => this.#tryFresh());
  }

  #tryFresh(): void {
    let left = MEMBERS_AT_A_TIME;
    for (const [member, times] of [...this.#fresh]) {
      if (left-- === 0) break;
      this.#fresh.delete(member);
      if (times > 1) this.#fresh.set(member, times - 1);
      this.try(member);
    }
    if (this.#fresh.size > 0) this.#schedule();
  }
}
