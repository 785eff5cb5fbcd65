import { GrpcError, STATUS } from "../grpc/grpc-error.js";
import type {
  Claim,
  ClaimAnswer,
  KeyValue,
  RangeAnswer,
  Summary,
  Swap,
  TransactionAnswer,
  WatchAnswer,
} from "./messages.js";

/** A user of etcd, as `etcdctl user add` creates it. */
export interface EtcdUser {
  /** Name of the user. */
  readonly username: string;
  /** Password of the user. */
  readonly password: string;
}

export interface Watch {
  close(): void;
}

export interface WatchHandlers {
  answer(answer: WatchAnswer): void;
  /** The watch never ends by itself. */
  end(error: Error): void;
}

/** The requests that the adapter sends to etcd. They reject with a `GrpcError` or the error of the connection. */
export interface EtcdApi {
  /** Names the server in messages. */
  readonly url: string;
  /** Whether a watch ends if its connection is dead. Otherwise, a request without an answer has to show that. */
  readonly hasPings: boolean;
  /** One key, or undefined if it does not exist. A linearizable read. */
  get(key: string): Promise<KeyValue | undefined>;
  /** All keys below a folder. A linearizable read, unless it may be stale. */
  range(folder: string, mayBeStale?: boolean): Promise<RangeAnswer>;
  /** The number of keys below a folder and the latest change. A linearizable read. */
  summary(folder: string): Promise<Summary>;
  /** @returns the revision */
  put(key: string, value: string, lease: number): Promise<number>;
  /** Writes a key in one transaction with the comparison. */
  claim(claim: Claim): Promise<ClaimAnswer>;
  /** Writes a key without a lease if the comparison holds, and otherwise reads it. */
  swap(swap: Swap): Promise<TransactionAnswer>;
  /** @returns the granted TTL in seconds, which may be longer than requested because the server has a minimum */
  grant(lease: number, ttl: number): Promise<number>;
  /** Renews a lease. @returns its TTL in seconds, or 0 if it has expired */
  renew(lease: number): Promise<number>;
  /** Revokes a lease, which deletes its keys. An expired lease is no error. */
  revoke(lease: number): Promise<void>;
  /** @param end end of the range, or undefined to watch one key */
  watch(key: string, end: Buffer | undefined, startRevision: number, handlers: WatchHandlers): Watch;
  /** While it rests, a connection without requests does not keep the process alive. */
  rest(isResting: boolean): void;
  /** Ends all requests and watches, without further calls of their handlers. Idempotent. */
  close(): void;
}

/** Tells errors apart by their message, as etcd's own client does. The gRPC proxy replaces their status with UNKNOWN. */
function says(error: unknown, message: string): boolean {
  return error instanceof GrpcError && error.message.includes(`etcdserver: ${message}`);
}

/** Whether the error means that the lease has expired. */
export function isNotFound(error: unknown): boolean {
  return says(error, "requested lease not found");
}

/** Whether the database has reached its quota. etcd then refuses writes, and still renews leases. */
export function isFull(error: unknown): boolean {
  return says(error, "mvcc: database space exceeded");
}

/** The reason of the server for the end of a watch. */
export function cancellation({ compactRevision, cancelReason }: WatchAnswer): GrpcError {
  if (compactRevision > 0) {
    return new GrpcError(STATUS.OUT_OF_RANGE, `the changes before revision ${compactRevision} were compacted`);
  }
  const [, reason = cancelReason] = /desc = (.*)/s.exec(cancelReason) ?? [];
  return new GrpcError(STATUS.UNAVAILABLE, `the server cancelled the watch: ${reason || "it gave no reason"}`);
}

/** The server ended a stream that should stay open. */
export function endedStream(): GrpcError {
  return new GrpcError(STATUS.UNAVAILABLE, "the server ended the stream");
}

/** Whether the member has refused a request, or ended a stream, because it has no leader. */
export function isLeaderless(error: unknown): boolean {
  return says(error, "no leader");
}

/**
 * Sends a read that waits for an election, and names the missing leader if that takes too long. A member without a
 * leader says so only to a request that demands one. Other requests time out.
 */
export async function readThroughElection<T>(read: (demandsLeader: boolean) => Promise<T>): Promise<T> {
  try {
    return await read(true);
  } catch (refusal) {
    if (!isLeaderless(refusal)) throw refusal;
    return read(false).catch((error) => {
      throw error instanceof GrpcError && error.status === STATUS.DEADLINE_EXCEEDED ? refusal : error;
    });
  }
}
