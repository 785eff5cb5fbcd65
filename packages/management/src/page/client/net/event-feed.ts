import type { EventReport } from "../../../reports.js";
import type { Access } from "./access.js";
import { readEvents } from "./server-sent-events.js";

/** The node sends a comment every 15 s. A connection without any is dead. */
const SILENCE_MS = 40_000;

/** The node sends a snapshot at once. If that takes longer, a proxy probably holds the stream back. */
const FIRST_MS = 5_000;

export interface EventFeedOptions {
  readonly access: Access;
  readonly onEvent: (event: EventReport) => void;
  /** Called when a connection that has carried events ends. */
  readonly onLost: () => void;
  /** Called when {@link EventFeed.isSilent} changes. */
  readonly onSilence: () => void;
}

/** Receives the events of the node. */
export class EventFeed {
  readonly #options: EventFeedOptions;
  #isOpen = false;
  #isSilent = false;

  constructor(options: EventFeedOptions) {
    this.#options = options;
  }

  /** Whether the latest connection has failed to carry events in time. */
  get isSilent(): boolean {
    return this.#isSilent;
  }

  /** Connects if there is no connection. Does not try again by itself. */
  async open(): Promise<void> {
    if (this.#isOpen) return;
    this.#isOpen = true;
    const { access, onEvent, onLost } = this.#options;
    const connection = new AbortController();
    const giveUp = () => {
      this.#setSilent(true);
      connection.abort();
    };
    const first = setTimeout(() => this.#setSilent(true), FIRST_MS);
    let silence = setTimeout(giveUp, SILENCE_MS);
    const heard = () => {
      clearTimeout(first);
      clearTimeout(silence);
      silence = setTimeout(giveUp, SILENCE_MS);
      this.#setSilent(false);
    };
    let received = 0;
    try {
      const { body } = await access.request("events", connection.signal);
      for await (const { data } of body === null ? [] : readEvents(body, heard)) {
        received++;
        onEvent(JSON.parse(data) as EventReport);
      }
    } catch {
      // The reports of the node, which are requested next, show the reason.
    }
    clearTimeout(first);
    clearTimeout(silence);
    this.#isOpen = false;
    if (received > 0) onLost();
    else this.#setSilent(true);
  }

  #setSilent(isSilent: boolean): void {
    if (this.#isSilent === isSilent) return;
    this.#isSilent = isSilent;
    this.#options.onSilence();
  }
}
