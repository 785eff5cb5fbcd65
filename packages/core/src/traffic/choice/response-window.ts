/** What the window needs to know of the candidate that has responded. */
interface Responder {
  readonly weight: number;
  readonly throttle: { readonly divisor: number };
}

interface Response {
  readonly responder: Responder;
  readonly ms: number;
  readonly isRejected: boolean;
}

/** What the peers of a candidate have done lately. */
export interface PeerResponses {
  /** Of their successes, because a rejection is often fast. In milliseconds. */
  longestMs: number;
  totalMs: number;
  responses: number;
  rejections: number;
}

/** A call is compared with so many recent calls. Whatever their times are, about one in so many is the longest by chance. */
const WINDOW_CALLS = 32;
/** Silence stays usual for so long after it has last shown on another candidate, in milliseconds. */
const STREAMS_MS = 20_000;

/** The last responses of the candidates of one rotation, against which a `Throttle` finds outliers. */
export class ResponseWindow {
  readonly #responses: Response[] = [];
  #latest = -1;
  /** Until when unanswered calls are taken for streams, and the candidate that has shown that last. */
  #streams: { readonly until: number; readonly shownBy: Responder } | undefined;

  add(response: Response): void {
    this.#latest = (this.#latest + 1) % WINDOW_CALLS;
    this.#responses[this.#latest] = response;
  }

  /**
   * Whether calls without a response are usual here, as open streams are. That shows when more candidates are silent than
   * may be throttled. Otherwise the first of them would stay throttled for what all of them do.
   *
   * @param isOneTooMany whether a throttle of this silent candidate would exceed the limit
   */
  isSilenceUsual(silent: Responder, isOneTooMany: boolean, now: number): boolean {
    if (!isOneTooMany && now >= (this.#streams?.until ?? -Infinity)) return false;
    // One candidate that hangs must not prolong its own excuse.
    if (silent !== this.#streams?.shownBy) this.#streams = { until: now + STREAMS_MS, shownBy: silent };
    return true;
  }

  /**
   * The peers of a candidate are the others of its weight that are not throttled. Another weight can mean another
   * version, whose share has been chosen on purpose.
   */
  ofPeers(own: Responder): PeerResponses {
    const peers = { longestMs: 0, totalMs: 0, responses: 0, rejections: 0 };
    const latest = this.#responses[this.#latest];
    for (const response of this.#responses) {
      const { isRejected, ms, responder } = response;
      if (responder === own || responder.weight !== own.weight) continue;
      // If the whole service slows down, the latest response shows that, although it is an outlier itself.
      if (responder.throttle.divisor > 1 && response !== latest) continue;
      peers.responses++;
      if (isRejected) peers.rejections++;
      else {
        peers.longestMs = Math.max(peers.longestMs, ms);
        peers.totalMs += ms;
      }
    }
    return peers;
  }
}
