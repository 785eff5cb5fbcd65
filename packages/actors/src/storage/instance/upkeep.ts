import { wallTime } from "@rollcall/core";
import type { Once } from "../../interception/output-scope.js";
import type { ActorCell } from "../../lifecycle/actor-cell.js";
import { Chores } from "../gate/chores.js";
import type { OutputGate, Turn } from "../gate/output-gate.js";
import type { Sections } from "../gate/sections.js";
import { SWEEP_MS } from "../lists/list-head.js";
import { Pager } from "../lists/pager.js";
import { type ReceiptRules, Receipts } from "../once/receipts.js";
import { ChannelDelivery, channelClosing, type SendRules } from "../sends/channel-delivery.js";
import { FailedSends } from "../sends/failed-sends.js";
import { Receiver } from "../sends/receiver.js";
import { RESUME_MS } from "../sends/sender.js";

/** The alarm of an actor whose sends are stuck backs off to this pause, in milliseconds. */
const LAST_RESUME_MS = 30_000;

export interface SectionRules extends ReceiptRules, SendRules {
  /** @throws ActorError `INVALID_OPTION` if another host could not read the record with sections */
  requireFormat(actor: string, sections: Sections | undefined): void;
}

/** Connects the lists, receipts and sends of one instance, and starts the work that its record asks for. */
export class Upkeep {
  readonly #gate: OutputGate;
  readonly #cell: ActorCell;
  readonly #rules: SectionRules;
  readonly #sections: Sections;
  readonly #stopping = new AbortController();
  /** Receivers that hang must not hold up the actor's own chores. */
  readonly #chores: Readonly<Record<"own" | "sends", Chores>>;
  readonly #pager: Pager;
  readonly #receipts: Receipts;
  #receiver: Receiver | undefined;
  #areSendsChanged = false;
  #sendsChangedAt = 0;

  constructor(gate: OutputGate, cell: ActorCell, rules: SectionRules) {
    const chores = () => new Chores(gate, rules.clock, this.#stopping.signal);
    const onError = (err: unknown) => {
      // An outage has its own report.
      if (gate.queue?.problem === undefined)
        rules.warn(gate.name, "cannot write or delete pages of a list, and tries again", { err });
    };
    this.#gate = gate;
    this.#cell = cell;
    this.#rules = rules;
    this.#sections = gate.contents.useSections();
    this.#chores = { own: chores(), sends: chores() };
    this.#pager = new Pager({ gate, pages: rules.pages, release: () => cell.release(), onError });
    this.#receipts = new Receipts(gate, rules, () => this.#reviewPages());
  }

  handle(turn: Turn, once: Once, method: string, run: () => unknown): unknown {
    if (!("closes" in once)) this.#rules.requireFormat(this.#gate.name, this.#sections);
    if ("key" in once) return this.#receipts.handle(turn, once, method, run);
    this.#receiver ??= new Receiver(this.#gate, this.#rules);
    if ("channel" in once) return this.#receiver.receive(turn, once, method, run);
    return once.closes === null ? this.#receiver.ticket() : this.#receiver.close(once.closes);
  }

  holdsCalls(): boolean {
    return this.#pager.holdsCalls();
  }

  /** The record was loaded, or its sealed sections have changed. */
  review(): void {
    this.#reviewPages();
    if (!this.#sections.hasSends) return;
    this.#areSendsChanged = true;
    this.#sendsChangedAt = wallTime(this.#rules.clock);
    this.#chores.own.start("sends", () => ({
      isDue: () => this.#areSendsChanged,
      step: () => this.#reviewSends(),
      failed() {},
    }));
  }

  /** Does what the alarm of the sections was set for, and sets it again. @returns false if it is not due */
  wake(): boolean {
    const now = wallTime(this.#rules.clock);
    if ((this.#sections.alarmAt ?? Infinity) > now) return false;
    const resumeMs = Math.min(now - this.#sendsChangedAt, LAST_RESUME_MS);
    // In an outage, reads would wait behind the commit.
    const isDue = this.#gate.queue?.problem === undefined;
    this.#gate.amend((sections) => {
      this.#receipts.forgetExpired();
      const pauseMs = Math.min(
        sections.hasSends ? resumeMs : Infinity,
        sections.hasGarbage || sections.hasDraft ? SWEEP_MS : Infinity,
      );
      sections.wakeAgain(Math.max(now + RESUME_MS, Math.min(now + pauseMs, this.#receipts.nextExpiry)));
    }, isDue);
    if (isDue) this.#pager.beginSweep();
    this.#reviewPages();
    return true;
  }

  stop(): void {
    this.#stopping.abort();
  }

  #reviewPages(): void {
    if (this.#pager.isDue()) this.#chores.own.start("pages", () => this.#pager);
  }

  /** Once for each commit, because it reads all channels. */
  async #reviewSends(): Promise<void> {
    const [gate, rules, { closing, rejected, sends }] = [this.#gate, this.#rules, this.#sections];
    const receivers = [...sends.sealed.keys()];
    this.#areSendsChanged = false;
    await gate.durable();
    for (const to of receivers)
      this.#chores.sends.start(to, () => new ChannelDelivery(gate, rules, to, () => this.review()));
    for (const [id, to] of closing.now) this.#chores.sends.start(id, () => channelClosing(gate, rules, id, to));
    if (rejected.now.size > 0) this.#chores.own.start("rejected", () => new FailedSends(gate, this.#cell, rules));
  }
}
