import { isActorError, isSafeToRepeat } from "@rollcall/cluster/actors";
import type { MisbehavingNode, MisbehavingWorld } from "../../misbehaving/misbehaving-world.ts";
import { GUARANTEES } from "../rules.ts";
import type { StoreConnections } from "../store-connections.ts";
import type { Journal, Reading } from "./journal.ts";

/** The default timeout, and a second for slow clocks and throttled callers. In milliseconds. */
const LONGEST_CALL_MS = 6_000;

export interface Call {
  /** Also the moment at which the call was made. */
  readonly id: number;
  readonly node: MisbehavingNode;
  readonly key: string;
  readonly hasIdempotencyKey: boolean;
  runs: number;
  result?: Reading;
  failure?: {
    readonly moment: number;
    readonly isSafeToRepeat: boolean;
    /** Whether its writes were not confirmed, and the store was read-only during the whole call. */
    readonly isRefused: boolean;
  };
}

/** The error of a method. Its message carries a reading. */
export const errorWith = (reading: Reading) => new Error(`thrown after ${JSON.stringify(reading)}`);

/** Follows each call from its caller to its method, and back. */
export class CallLog {
  readonly #world: MisbehavingWorld;
  readonly #journal: Journal;
  readonly #connections: StoreConnections;
  readonly #calls = new Map<number | undefined, Call>();
  /** By the calling node and the key. */
  readonly #lastBegun = new Map<string, number>();

  constructor(world: MisbehavingWorld, journal: Journal, connections: StoreConnections) {
    this.#world = world;
    this.#journal = journal;
    this.#connections = connections;
  }

  get(id: number | undefined): Call | undefined {
    return this.#calls.get(id);
  }

  create(node: MisbehavingNode, key: string, hasIdempotencyKey = false): Call {
    const call = { id: this.#journal.moment(), node, key, hasIdempotencyKey, runs: 0 };
    this.#calls.set(call.id, call);
    return call;
  }

  /** Records the response to one attempt. Resolves with whether the attempt has succeeded. */
  async follow(call: Call, response: Promise<Reading>): Promise<boolean> {
    const world = this.#world;
    const madeAt = world.now;
    const deadline = world.cluster.clockOf(call.node.system).schedule(LONGEST_CALL_MS, () => {
      if ((call.node.pausedUntil ?? 0) < madeAt) world.violate(GUARANTEES.timeout, `${describe(call)} still waits`);
    });
    try {
      this.#succeeded(call, await response);
      return true;
    } catch (error) {
      this.#failed(call, error, madeAt);
      return false;
    } finally {
      deadline.cancel();
    }
  }

  /** The method of a call begins. Queries do not report that, because they can run twice and overtake other calls. */
  begins(id: number): void {
    const call = this.#calls.get(id) as Call;
    if (call.hasIdempotencyKey) return;
    call.runs++;
    this.#checkRuns(call);
    const route = `${call.node.system.cluster.self.id} ${call.key}`;
    const last = this.#lastBegun.get(route) ?? 0;
    if (last > id) this.#world.violate(GUARANTEES.callOrder, `${describe(call)} begins after call ${last}`);
    this.#lastBegun.set(route, id);
  }

  #succeeded(call: Call, result: Reading): void {
    this.#journal.see({ ...result, since: call.id }, `the response to ${describe(call)}`);
    call.result ??= result;
    if (call.result.found === result.found) return;
    this.#world.violate(GUARANTEES.callOnce, `${describe(call)} returns ${call.result.found} and ${result.found}`);
  }

  #failed(call: Call, error: unknown, madeAt: number): void {
    const code = isActorError(error) ? error.code : "an error";
    const reading = /thrown after (\{.*?\})/.exec(String(error))?.[1];
    if (reading === undefined) this.#world.tell(`${describe(call)} fails with ${code}: ${error}`);
    else this.#journal.see({ ...(JSON.parse(reading) as Reading), since: call.id }, `the error of ${describe(call)}`);
    if (call.hasIdempotencyKey) return;
    const isRefused = code === "NOT_CONFIRMED" && (this.#connections.readOnlySince ?? Infinity) < madeAt;
    call.failure = { moment: this.#journal.moment(), isSafeToRepeat: isSafeToRepeat(error), isRefused };
    this.#checkRuns(call);
  }

  #checkRuns(call: Call): void {
    if (call.runs > 1) this.#world.violate(GUARANTEES.delivered, `${describe(call)} has run twice`);
    if (call.runs > 0 && call.failure?.isSafeToRepeat) {
      this.#world.violate(GUARANTEES.delivered, `${describe(call)} has run, but its error is safe to repeat`);
    }
  }
}

const describe = ({ id, key, node }: Call) => `call ${id} of ${node.host} to ${key}`;
