import type { Member } from "./member.js";

/** All other members. */
export class Members {
  readonly #byId = new Map<string, Member>();
  readonly #all: Member[] = [];
  readonly #random: () => number;
  /** Number of members with {@link Member.isRuledOut}. `MemberStates` keeps it up to date. */
  ruledOut = 0;
  /** Rises whenever a member begins or ceases to be absent, suspect or unreachable. */
  changes = 0;
  readonly #absent = new Set<Member>();

  constructor(random: () => number) {
    this.#random = random;
  }

  get size(): number {
    return this.#all.length;
  }

  get(id: string): Member | undefined {
    return this.#byId.get(id);
  }

  /** The members that have not answered a roll call, and are not unreachable yet. */
  get absent(): ReadonlySet<Member> {
    return this.#absent;
  }

  isAbsent(member: Member): boolean {
    return this.#absent.size > 0 && this.#absent.has(member);
  }

  setAbsent(member: Member, isAbsent: boolean): void {
    if (isAbsent === this.#absent.has(member)) return;
    if (isAbsent) this.#absent.add(member);
    else this.#absent.delete(member);
    this.changes++;
  }

  add(member: Member): void {
    this.#byId.set(member.id, member);
    member.index = this.#all.push(member) - 1;
  }

  delete(member: Member): void {
    if (member.isRuledOut) this.ruledOut--;
    this.#byId.delete(member.id);
    const last = this.#all.pop() as Member;
    if (last !== member) this.#put(last, member.index);
    member.removed = true;
  }

  [Symbol.iterator](): IterableIterator<Member> {
    return this.#all.values();
  }

  /**
   * Number of members that could confirm a suspicion: all except the suspected member, its first suspecter and those
   * that are ruled out. Lifeguard (section IV-B) assumes that there are always enough.
   */
  possibleConfirmers(suspected: Member): number {
    const ruledOut = this.ruledOut - (suspected.isRuledOut ? 1 : 0);
    return Math.max(0, this.size - 1 - ruledOut);
  }

  /**
   * Draws random members, each at most once. Absent members and those without a connection are left out. The
   * result is shorter if there are not enough.
   *
   * @param worst the highest status of a drawn member
   */
  draw(count: number, worst: number, except?: Member): Member[] {
    return this.drawAmong(count, worst, (member) => member !== except);
  }

  drawAmong(count: number, worst: number, isWanted: (member: Member) => boolean): Member[] {
    const drawn: Member[] = [];
    const all = this.#all;
    // A partial Fisher–Yates shuffle.
    for (let next = 0; next < all.length && drawn.length < count; next++) {
      const other = next + Math.floor(this.#random() * (all.length - next));
      const member = all[other] as Member;
      this.#put(all[next] as Member, other);
      this.#put(member, next);
      const isThere = member.status <= worst && member.connected !== false && !this.isAbsent(member);
      if (isThere && isWanted(member)) drawn.push(member);
    }
    return drawn;
  }

  #put(member: Member, index: number): void {
    this.#all[index] = member;
    member.index = index;
  }
}
