import type { Clock } from "@rollcall/core";
import type { Associations } from "../connections/associations.js";
import type { Logger } from "../logging/logger.js";
import type { MembershipTable } from "../members/membership-table.js";
import type { UniqueNode } from "../members/node.js";
import type { Suspension } from "../sides/suspension.js";

/** How long a closed connection may take to send its last frames, in milliseconds. A paused peer never closes its end. */
const LINGER_MS = 200;

export interface SessionContext {
  readonly core: { readonly table: MembershipTable; readonly suspension: Suspension; copied(): void };
  readonly associations: Associations;
  readonly clock: Clock;
  readonly logger: Logger;
  /** Actors have to forget all that they share with the peer. */
  readonly onEnded: (nodeId: string) => void;
}

/** What a client and one server share. It ends with their connection, unless that is renewed without a loss. */
export class Session {
  readonly peer: UniqueNode;
  /** The number of checks since the peer last sent data. Unlike a time, it does not grow while this process is paused. */
  silentChecks = 0;
  readonly #context: SessionContext;
  #received: number | undefined;

  constructor(peer: UniqueNode, context: SessionContext) {
    this.peer = peer;
    this.#context = context;
  }

  /** Parts of a large frame count as data, too. @returns {@link silentChecks} */
  check(): number {
    const received = this.#context.associations.find(this.peer.id)?.connection?.received;
    if (received !== this.#received) this.silentChecks = 0;
    this.#received = received;
    return ++this.silentChecks;
  }

  /** Sends a frame ahead of those that wait. */
  sendNow(frame: Uint8Array): void {
    this.#context.associations.find(this.peer.id)?.writableConnection?.send(frame, true);
  }

  /** Closes the connection, and ignores what still arrives on it. */
  hangUp(): void {
    const { associations, clock } = this.#context;
    const connection = associations.find(this.peer.id)?.connection;
    if (connection !== undefined) {
      const linger = clock.schedule(LINGER_MS, () => connection.destroy());
      connection.handle({ onFrame: () => {}, onClose: () => linger.cancel() });
    }
    associations.close(this.peer.id);
  }
}
