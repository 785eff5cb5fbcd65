import { type Clock, DiscoveryError, sleep } from "@rollcall/core";
import { wrapStore } from "@rollcall/core/internal";
import type { RecordId, RecordWrite, Store, WriteResult } from "@rollcall/core/store";
import { isTimeout } from "./failed-requests.js";
import { isInternal } from "./identity/record-names.js";
import { LostRequests } from "./lost-requests.js";

/**
 * For a commit that was sent twice: how long to wait for the response to the first attempt, after the second has met a
 * version conflict (was fenced). The first attempt may have been applied, and so have caused the conflict. In
 * milliseconds.
 */
const FIRST_RESPONSE_MS = 500;

/** Makes one result from the two attempts of a request that was sent again because it seemed lost. */
type Join<Result> = (first: Promise<Result>, second: Promise<Result>) => Promise<Result>;

export interface RepeatingStoreContext {
  readonly clock: Clock;
  /** The small record that a probe reads to find out whether the store responds. */
  readonly probed: RecordId;
  readonly stopped: AbortSignal;
  /**
   * Called when a commit is sent a second time. One attempt may then reach the store after the response to the other.
   */
  readonly onRepeated: (writes: readonly RecordWrite[]) => void;
}

/**
 * Sends a request once more if an outage has swallowed it and the store responds again, so that nothing waits for its
 * timeout. The first attempt goes on, and the request still fails when that attempt times out.
 */
export function repeatingStore(store: Store, { clock, onRepeated, probed, stopped }: RepeatingStoreContext): Store {
  const { name } = store;
  const listing = { collection: probed.collection, from: probed.key, limit: 1 };
  const lost = new LostRequests(
    clock,
    (signal) => store.peek?.([probed], { signal }) ?? store.keys(listing, { signal }),
  );
  stopped.addEventListener("abort", () => lost.stop());

  const send = <Result>(attempt: () => Promise<Result>, join: Join<Result>, ids?: readonly RecordId[]) =>
    new Promise<Result>((resolve, reject) => {
      const first = attempt();
      const open = lost.sent(
        () => ids?.every(isInternal) === true,
        () => resolve(join(first, attempt())),
      );
      first.then(
        (result) => {
          lost.ended(open, true);
          resolve(result);
        },
        (error: unknown) => {
          lost.ended(open, false);
          reject(error);
        },
      );
    });

  /**
   * Counts a write as applied if either attempt has applied it. The version lets only one attempt apply a write. So a
   * refusal of one attempt says nothing about the write.
   */
  const joinCommits: Join<readonly WriteResult[]> = (first, second) =>
    new Promise((resolve, reject) => {
      const unknown = () => {
        reject(new DiscoveryError("UNAVAILABLE", `${name}: the response to a commit was lost.`, { adapter: name }));
      };
      const confirm = (results: readonly WriteResult[]) => {
        if (!results.includes("fenced")) resolve(results);
      };
      first.then(confirm, (error: unknown) => (isTimeout(error) ? reject(error) : unknown()));
      second.then(
        (results) => {
          confirm(results);
          if (results.includes("fenced")) void sleep(clock, FIRST_RESPONSE_MS, stopped).then(unknown);
          first.then((earlier) => resolve(results.map((each, at) => (earlier[at] === "ok" ? "ok" : each))), unknown);
        },
        () => first.then(unknown, unknown),
      );
    });

  const reading = wrapStore(store, (method, methodName) => {
    // A second snapshot would stay open.
    if (methodName === "snapshot") return method;
    const takesIds = methodName === "peek" || methodName === "read";
    return (...args) => send(() => method(...args), joinReads, takesIds ? args[0] : undefined);
  });

  return {
    ...reading,
    claim: (ids, request) => send(() => store.claim(ids, request), joinClaims, ids),
    commit(writes, request) {
      const join: typeof joinCommits = (first, second) => {
        onRepeated(writes);
        return joinCommits(first, second);
      };
      return send(() => store.commit(writes, request), join, writes);
    },
  };
}

function joinReads<Result>(first: Promise<Result>, second: Promise<Result>): Promise<Result> {
  return Promise.race([first, second.catch(() => first)]);
}

/**
 * Makes one result from the two attempts of a fencing load (a load that raises the versions of its records). Prefers
 * the second attempt, because it makes the versions that the first one has returned invalid.
 */
function joinClaims<Result>(first: Promise<Result>, second: Promise<Result>): Promise<Result> {
  return Promise.race([first.then(() => second), second.catch(() => first)]);
}
