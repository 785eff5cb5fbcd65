import type { Clock, Timer } from "@rollcall/core";
import type { Associations } from "../connections/associations.js";
import { isAvailable } from "../members/member.js";
import type { MembershipTable } from "../members/membership-table.js";

/** How often silent members are dialled and reported, in milliseconds. */
const TICK_MS = 1_000;
const BROKEN_MS = 5_000;

export interface LinkWatchContext {
  readonly table: MembershipTable;
  readonly associations: Associations;
  readonly clock: Clock;
  /** Called once a second for each reachable member that stays silent. The time does not include stalls of this node. */
  readonly onSilent: (nodeId: string, forMs: number) => void;
}

interface Silence {
  /** Which connection there was, and how much it had received, when the silence began. */
  readonly openedAt: number;
  readonly received: number | undefined;
  forMs: number;
}

/**
 * Measures how long this node hears nothing from a member that the failure detector still considers reachable. Any
 * data and any new connection end the silence. There is no timer while all members respond.
 */
export class LinkWatch {
  readonly #context: LinkWatchContext;
  readonly #silent = new Map<string, Silence>();
  #timer: Timer | undefined;
  #stopped = false;

  constructor(context: LinkWatchContext) {
    this.#context = context;
  }

  /** A member has not responded to this node. */
  noteSilence(nodeId: string): void {
    if (this.#stopped || this.#silent.has(nodeId)) return;
    const association = this.#context.associations.find(nodeId);
    const received = association?.connection?.received;
    this.#silent.set(nodeId, { openedAt: association?.openedAt ?? 0, received, forMs: 0 });
    this.#timer ??= this.#context.clock.schedule(TICK_MS, () => this.#tick());
  }

  isSilent(nodeId: string): boolean {
    return this.#silent.has(nodeId);
  }

  /** Whether a member has been silent for longer than the failure detector needs to find a crash. */
  get hasBrokenLinks(): boolean {
    return [...this.#silent.values()].some(({ forMs }) => forMs >= BROKEN_MS);
  }

  stop(): void {
    this.#stopped = true;
    this.#timer?.cancel();
    this.#silent.clear();
  }

  #tick(): void {
    const { associations, clock, onSilent, table } = this.#context;
    for (const [id, silence] of this.#silent) {
      const member = table.get(id);
      const { connection, openedAt = 0 } = associations.find(id) ?? {};
      const isHeard = openedAt !== silence.openedAt || (connection && connection.received !== silence.received);
      if (isHeard || member === undefined || !isAvailable(member)) {
        this.#silent.delete(id);
        continue;
      }
      silence.forMs += TICK_MS;
      // In a large cluster, the next probe of this member may be minutes away.
      if (connection === undefined) associations.reach(member.node);
      else associations.renew(id);
      onSilent(id, silence.forMs);
    }
    this.#timer = this.#silent.size > 0 ? clock.schedule(TICK_MS, () => this.#tick()) : undefined;
  }
}
