import { isActorError, isSafeToRepeat } from "@rollcall/cluster/actors";
import { seededRandom } from "@rollcall/testkit";
import { until } from "../../../harness/until.ts";
import {
  INSUFFICIENT_FUNDS,
  type Invocation,
  isRead,
  keysOf,
  type NodeLine,
  type NodeSetup,
  now,
  type Outcome,
  type Request,
  type Result,
  typeOf,
} from "../support/protocol.ts";

const TICK_MS = 20;
/** A longer time between two ticks means that the process was paused, in milliseconds. */
const PAUSED_MS = 1_000;
/** The share of appends that also set an alarm, and how far ahead at most. */
const ALARM_SHARE = 0.3;
const MAX_ALARM_MS = 4_000;
const MAX_AMOUNT = 1_000;

/** What a caller knows of one key. */
interface KeyState {
  readonly key: string;
  /** One read and one write can be in flight. Porcupine's search grows exponentially with concurrent calls. */
  readonly inFlight: Set<"read" | "write">;
  /** The last value of a register that the caller has seen. */
  seen: string;
  /** A deletion has no unique value, so Porcupine has to try an unconfirmed one in each place. One is the limit. */
  hasUnknownDeletion: boolean;
}

/** Makes random calls to the keys of a round in turn, and reports each invocation and each outcome. */
export class Caller {
  readonly #setup: NodeSetup;
  readonly #perform: (invocation: Invocation) => Promise<Result>;
  readonly #say: (line: NodeLine) => void;
  readonly #random: () => number;
  #keys: readonly KeyState[] = [];
  #calls = 0;

  constructor(setup: NodeSetup, perform: (invocation: Invocation) => Promise<Result>, say: (line: NodeLine) => void) {
    this.#setup = setup;
    this.#perform = perform;
    this.#say = say;
    this.#random = seededRandom(`${setup.seed} ${setup.caller}`);
    this.beginRound(setup.round);
  }

  beginRound(round: number): void {
    const keys = keysOf(round, this.#setup.strategy, this.#setup.hasWallets);
    this.#keys = keys.map((key) => ({ key, inFlight: new Set(), seen: "", hasUnknownDeletion: false }));
  }

  async endPayments(): Promise<void> {
    const wallets = this.#keys.filter(({ key }) => typeOf(key) === "wallet");
    this.#keys = this.#keys.filter((state) => !wallets.includes(state));
    await until(() => wallets.every(({ inFlight }) => inFlight.size === 0), "the last payments end");
  }

  /** Makes calls until the process ends. */
  start(): void {
    let [turn, tickedAt] = [0, performance.now()];
    setInterval(() => {
      if (performance.now() - tickedAt > PAUSED_MS) this.#readAll();
      tickedAt = performance.now();
      const state = this.#keys[turn++ % this.#keys.length] as KeyState;
      const request = this.#choose(state);
      if (!state.inFlight.has(isRead(request) ? "read" : "write")) void this.#call(state, request);
    }, TICK_MS);
  }

  /** After a pause, these reads arrive before the node learns that it has lost its keys. */
  #readAll(): void {
    for (const state of this.#keys) {
      const type = typeOf(state.key);
      if (type !== "fenced") void this.#call(state, { method: type === "account" ? "balance" : "read" });
    }
  }

  #choose({ hasUnknownDeletion, key, seen }: KeyState): Request {
    const [type, dice] = [typeOf(key), this.#random()];
    if (type === "fenced") return { method: "append" };
    if (dice < 0.5) return { method: type === "account" ? "balance" : "read" };
    if (type === "wallet") return { method: "append" };
    if (type === "list") {
      return { method: "append", alarmInMs: this.#random() < ALARM_SHARE ? this.#below(MAX_ALARM_MS) : undefined };
    }
    if (type === "account") {
      // Transfers go in one direction, because two accounts that call each other would deadlock.
      const receivers = this.#keys.filter((other) => typeOf(other.key) === "account" && other.key > key);
      const [to, amount] = [receivers[this.#below(receivers.length)]?.key, 1 + this.#below(MAX_AMOUNT)];
      if (dice < 0.7) return { method: "deposit", amount };
      return dice < 0.85 || to === undefined ? { method: "withdraw", amount } : { method: "transfer", amount, to };
    }
    if (dice < 0.7) return { method: "compareAndSet", expected: seen };
    return { method: dice < 0.93 || hasUnknownDeletion ? "write" : "delete" };
  }

  async #call(state: KeyState, request: Request): Promise<void> {
    const { caller, host } = this.#setup;
    const [id, kind] = [`${caller}.${++this.#calls}`, isRead(request) ? "read" : "write"] as const;
    const invocation = { ...request, id, key: state.key, host, calledAt: now() };
    this.#say({ kind: "invocation", invocation });
    state.inFlight.add(kind);
    const outcome = await this.#perform(invocation).then(
      (result): Outcome => ({ response: { ...result, at: now() } }),
      outcomeOfError,
    );
    state.inFlight.delete(kind);
    this.#say({ kind: "outcome", id, outcome });
    if (outcome.response !== undefined) state.seen = outcome.response.value ?? (request.method === "write" ? id : "");
    if (request.method === "delete" && outcome.failure?.isSafeToRepeat === false) state.hasUnknownDeletion = true;
  }

  #below(limit: number): number {
    return Math.floor(this.#random() * limit);
  }
}

function outcomeOfError(error: Error): Outcome {
  const thrown = isActorError(error) ? error.remote : error;
  if (thrown?.message === INSUFFICIENT_FUNDS) return { response: { isRefused: true, at: now() } };
  const code = isActorError(error) ? error.code : String(error);
  return { failure: { at: now(), code, isSafeToRepeat: isSafeToRepeat(error) } };
}
