import type { AdapterSetup } from "../../../harness/processes/parent.ts";

/** The name of the system, with which its collections begin. */
export const SYSTEM = "trial";
export const INSUFFICIENT_FUNDS = "insufficient funds";

/** The monotonic clock of the machine, which all its processes share, in whole microseconds. */
export const now = () => Number(process.hrtime.bigint() / 1_000n);

/** With `record`, a node has `settings.backend` and no strategy of its own. The other two get the parts one by one. */
export type Strategy = "default" | "leaseMajority" | "record";

/**
 * The number of keys of each type in a round. `singleton` is a register in the stored singleton. `fenced` is a list in a
 * table of the application, which `context.fence` protects instead of a store. To a `wallet`, an append is a payment to
 * the next wallet of a ring, and a read returns its ledger.
 */
const KEY_COUNTS = { register: 8, list: 6, account: 6, singleton: 1, fenced: 3, wallet: 3 } as const;

export type KeyType = keyof typeof KEY_COUNTS;

/** The keys that only this round uses, such as `list-3.0`. Fences need a lease, so the default strategy has none. */
export function keysOf(round: number, strategy: Strategy, hasWallets: boolean): string[] {
  return Object.entries(KEY_COUNTS)
    .filter(([type]) => type !== "fenced" || strategy !== "default")
    .filter(([type]) => type !== "wallet" || hasWallets)
    .flatMap(([type, count]) => Array.from({ length: count }, (_, number) => `${type}-${round}.${number}`));
}

export const typeOf = (key: string) => key.slice(0, key.indexOf("-")) as KeyType;

export const nextWallet = (key: string) => key.replace(/\d+$/, (at) => `${(Number(at) + 1) % KEY_COUNTS.wallet}`);

/** Whether the receiver of this payment throws, so that the sender refunds it. */
export const isRejected = (id: string) => id.endsWith("7");

export interface LedgerEntry {
  readonly id: string;
  readonly padding: string;
}

export interface NodeSetup {
  readonly host: string;
  readonly url: string;
  /** Has discovery, lease and store instead of PostgreSQL, which keeps only the fenced lists then. */
  readonly backend?: AdapterSetup | undefined;
  readonly strategy: Strategy;
  /** Distinguishes the calls of this process from those of all others. */
  readonly caller: number;
  readonly seed: string;
  /** The present round. Later ones begin with a request. */
  readonly round: number;
  /** Whether the node calls wallets. */
  readonly hasWallets: boolean;
  /** Breaks the store, to show that the trial notices it. */
  readonly dropsWrites?: boolean | undefined;
}

export type Request =
  | { readonly method: "read" | "write" | "delete" | "balance" }
  | { readonly method: "compareAndSet"; readonly expected: string }
  | { readonly method: "append"; readonly alarmInMs?: number | undefined }
  | { readonly method: "deposit" | "withdraw"; readonly amount: number }
  | { readonly method: "transfer"; readonly amount: number; readonly to: string };

export type Invocation = Request & {
  /** Unique among all calls. It is also the value that the call writes, and the name of its alarm. */
  readonly id: string;
  readonly key: string;
  readonly host: string;
  readonly calledAt: number;
};

export interface Result {
  /** What a register held before the call. The empty string stands for no value. */
  readonly value?: string;
  readonly values?: readonly string[];
  /** The index of a new entry, or a balance after the call. */
  readonly number?: number;
  /** The balance of the account that has received a transfer. */
  readonly received?: number;
  /** The funds were insufficient. */
  readonly isRefused?: boolean;
}

export interface Failure {
  readonly at: number;
  readonly code: string;
  readonly isSafeToRepeat: boolean;
}

/** A call has neither member while it is in flight, or if its process has ended before it. */
export interface Outcome {
  readonly response?: Result & { readonly at: number };
  readonly failure?: Failure;
}

export type Call = Invocation & Outcome;

/** The beginning of a run of a job. */
export interface JobRun {
  readonly job: string;
  readonly time: string;
  readonly host: string;
}

export type NodeHandlers = { beginRound(round: number): void; endPayments(): Promise<void> };

/** The output of a node. */
export type NodeLine =
  | { readonly kind: "invocation"; readonly invocation: Invocation }
  | { readonly kind: "outcome"; readonly id: string; readonly outcome: Outcome }
  | { readonly kind: "run"; readonly run: JobRun }
  | {
      readonly kind: "members";
      readonly up: readonly string[];
      readonly at: number;
      readonly arbiter: string | undefined;
    };

export const isRead = ({ method }: Request) => method === "read" || method === "balance";

/** Whether the call was confirmed, and has changed its key. */
export function hasWritten(call: Call): boolean {
  if (call.response === undefined || call.response.isRefused || isRead(call)) return false;
  return call.method !== "compareAndSet" || call.response.value === call.expected;
}
