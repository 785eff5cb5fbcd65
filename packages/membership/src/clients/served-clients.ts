import { DeadlineTimer } from "@rollcall/core/internal";
import { isLiving } from "../members/member.js";
import type { Membership } from "../members/membership.js";
import type { UniqueNode } from "../members/node.js";
import { CLIENT_FRAME, encodeView, HEARTBEAT, KIND, type ServerView } from "./client-codec.js";
import { Session, type SessionContext } from "./session.js";

/** A server forgets a client that has been silent for so many checks. The interval is in milliseconds. */
const SILENCE = { checks: 6, intervalMs: 5_000 };

class ClientSession extends Session {
  hasBegun = false;
}

/** The clients of a server. They are not in the membership, so no decision of the cluster can depend on them. */
export class ServedClients {
  readonly #context: SessionContext;
  readonly #sessions = new Map<string, ClientSession>();
  readonly #checks: DeadlineTimer;
  readonly #news: DeadlineTimer;
  #told: { readonly membership: Membership; readonly isSuspended: boolean } | undefined;

  constructor(context: SessionContext) {
    this.#context = context;
    this.#checks = new DeadlineTimer(context.clock, (now) => this.#dropSilent(now));
    this.#news = new DeadlineTimer(context.clock, () => this.#tell());
  }

  get size(): number {
    return this.#sessions.size;
  }

  /** The clients whose sessions have begun. */
  get nodes(): UniqueNode[] {
    return [...this.#sessions.values()].filter(({ hasBegun }) => hasBegun).map(({ peer }) => peer);
  }

  get(nodeId: string): UniqueNode | undefined {
    return this.#sessions.get(nodeId)?.peer;
  }

  /** A client has finished a handshake. */
  add(peer: UniqueNode): void {
    if (!this.#sessions.has(peer.id)) this.#sessions.set(peer.id, new ClientSession(peer, this.#context));
    this.#checks.ringBy(this.#context.clock.now() + SILENCE.intervalMs);
  }

  /** @returns whether the frame may be passed on to the actors */
  receive(nodeId: string, frame: Uint8Array): boolean {
    const session = this.#sessions.get(nodeId) as ClientSession;
    const kind = frame[0] === CLIENT_FRAME ? frame[1] : undefined;
    session.silentChecks = 0;
    if (kind === KIND.hello) this.#begin(session);
    // The client continues a session that has ended here.
    else if (!session.hasBegun) this.drop(nodeId);
    else if (kind === KIND.heartbeat) session.sendNow(HEARTBEAT);
    return session.hasBegun;
  }

  /** A connection was replaced, and frames may be lost. The client has to begin anew. */
  replaced(nodeId: string): void {
    (this.#sessions.get(nodeId) as ClientSession).hasBegun = false;
  }

  drop(nodeId: string): void {
    const session = this.#sessions.get(nodeId);
    if (session === undefined) return;
    this.#sessions.delete(nodeId);
    session.hangUp();
    this.#context.onEnded(nodeId);
    this.#context.logger.debug({ client: String(session.peer) }, "a client has gone");
  }

  /** Must be called after each input of the core. */
  check(): void {
    if (this.size === 0) return;
    const { clock, core } = this.#context;
    const isKnown = this.#told?.membership === core.table.snapshot && this.#told.isSuspended === this.#isSuspended;
    if (!isKnown) this.#news.ringBy(clock.now());
  }

  stop(): void {
    this.#checks.stop();
    this.#news.stop();
    for (const session of this.#sessions.values()) session.hangUp();
    this.#sessions.clear();
  }

  get #isSuspended(): boolean {
    return this.#context.core.suspension.since !== undefined;
  }

  get #view(): ServerView {
    return { entries: [...this.#context.core.table.members()].filter(isLiving), isSuspended: this.#isSuspended };
  }

  #begin(session: ClientSession): void {
    const { associations, logger, onEnded } = this.#context;
    onEnded(session.peer.id);
    session.hasBegun = true;
    associations.send(session.peer, encodeView("welcome", this.#view));
    logger.debug({ client: String(session.peer) }, "a client has connected");
  }

  #tell(): void {
    const { associations, core } = this.#context;
    this.#told = { membership: core.table.snapshot, isSuspended: this.#isSuspended };
    const frame = encodeView("view", this.#view);
    // A client that has missed a view gets the present one with its next session.
    for (const client of this.nodes) if (!associations.send(client, frame)) this.drop(client.id);
  }

  #dropSilent(now: number): void {
    for (const [id, session] of this.#sessions) if (session.check() > SILENCE.checks) this.drop(id);
    if (this.size > 0) this.#checks.ringBy(now + SILENCE.intervalMs);
  }
}
