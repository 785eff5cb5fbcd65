import { type Clock, type Endpoint, formatEndpoint } from "@rollcall/core";
import { ClusterError, isClusterError, PACKET_SIZE_HINT } from "../cluster-error.js";
import { addressKey, type UniqueNode } from "../members/node.js";
import { Waits } from "../waits.js";

/** For how many further timeouts an overdue join keeps its connection. */
const KEPT_TIMEOUTS = 4;
/** The first retry opens another connection, because only the first connection may be broken. */
const MAX_PER_ADDRESS = 2;

export interface OverdueJoin {
  readonly address: string;
  /** Set if the handshake has succeeded after all. */
  peer?: UniqueNode;
  /** Gives the handshake up. */
  readonly close: () => void;
  /** Has to be called when the handshake is over. */
  readonly end: () => void;
}

/**
 * The handshakes of join attempts that have timed out. They keep their connections, and retries wait for them.
 *
 * A busy contact point accepts connections in the order of their arrival. If each node gave up its place in that queue and
 * dialled again, the queue would grow, and the contact point would answer only offers that no node waits for.
 */
export class OverdueJoins {
  readonly #clock: Clock;
  readonly #timeoutMs: number;
  readonly #joins = new Set<OverdueJoin>();
  readonly #waits: Waits;

  constructor(clock: Clock, timeoutMs: number) {
    this.#clock = clock;
    this.#timeoutMs = timeoutMs;
    this.#waits = new Waits(clock);
  }

  add(to: Endpoint, close: () => void): OverdueJoin {
    const timer = this.#clock.schedule(KEPT_TIMEOUTS * this.#timeoutMs, close);
    const end = () => {
      timer.cancel();
      this.#joins.delete(join);
      this.#waits.check();
    };
    const join = { address: addressKey(to), close, end };
    this.#joins.add(join);
    return join;
  }

  /** Whether an attempt has to wait for {@link next} instead of opening a connection. */
  isFull(to: Endpoint): boolean {
    return this.#at(to).length >= MAX_PER_ADDRESS;
  }

  /**
   * Waits until one of the handshakes with an address is over.
   *
   * @returns the peer if that handshake has succeeded
   * @throws ClusterError `HANDSHAKE_TIMED_OUT`
   */
  async next(to: Endpoint, signal: AbortSignal): Promise<UniqueNode | undefined> {
    const joins = this.#at(to);
    const ended = () => joins.find((join) => !this.#joins.has(join));
    try {
      return (await this.#waits.until(ended, { timeoutMs: this.#timeoutMs, signal })).peer;
    } catch (error) {
      throw isClusterError(error) && error.code === "WAIT_TIMED_OUT" ? handshakeTimedOut(formatEndpoint(to)) : error;
    }
  }

  stop(): void {
    for (const { close } of this.#joins) close();
  }

  #at(to: Endpoint): OverdueJoin[] {
    return [...this.#joins].filter(({ address }) => address === addressKey(to));
  }
}

export function handshakeTimedOut(remote: string): ClusterError {
  const what = `${remote} accepted the connection, but did not respond. ${PACKET_SIZE_HINT}.`;
  return new ClusterError("HANDSHAKE_TIMED_OUT", what);
}
