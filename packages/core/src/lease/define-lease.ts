import { failure, requireOption, timedOut } from "../contract/discovery-error.js";
import { abortable, within } from "../runtime/abort.js";
import { ignore } from "../runtime/async-iteration.js";
import { sleep, systemClock } from "../runtime/clock.js";
import { detached, untraced } from "../runtime/detached.js";
import { openSessions } from "../runtime/sessions.js";
import type { AcquireRequest, HeldLease, Lease } from "./lease.js";
import { leaseCalls } from "./lease-calls.js";
import {
  checkLeaseDefinition,
  type LeaseDefinition,
  type LeaseStepRequest,
  timeToPass,
  type ValuesDefinition,
} from "./lease-definition.js";
import { type Acquisition, HELD_PART, RenewedLease } from "./renewed-lease.js";
import { MAX_VALUE_BYTES, type VersionedValues } from "./versioned-values.js";

/** The result of {@link defineLease}. */
export type DefinedLease = Lease & AsyncDisposable;

/**
 * Creates a complete {@link Lease} from what a registry can do: take, renew and give a key.
 *
 * It counts the time from before each request, renews three times in `ttlMs`, retries failed renewals, and aborts `lost`
 * before the time is over on the registry. It gives back what an attempt that was given up still gets.
 *
 * @throws DiscoveryError `INVALID_OPTION`, which names the field
 */
export function defineLease<Handle>(definition: LeaseDefinition<Handle, unknown>): DefinedLease {
  const timing = checkLeaseDefinition(definition);
  const { ttlMs, timeoutMs, clock } = timing;
  const { name } = definition;
  const calls = leaseCalls(definition, timing);
  const sessions = openSessions(name, clock);
  /** The leases that this object holds, by key. */
  const current = new Map<string, RenewedLease<Handle>>();
  /** The leases that still have to be released, including lost ones. */
  const unreleased = new Set<RenewedLease<Handle>>();

  const keep = (acquisition: Acquisition<Handle>): HeldLease | undefined => {
    const { key, token } = acquisition;
    if (!Number.isSafeInteger(token)) {
      throw failure(name, "INVALID_RESPONSE", `the token of ${key} is not a safe integer.`);
    }
    // Drop this acquisition if a later attempt of this process already holds the key.
    if (current.has(key)) return undefined;
    const lease = new RenewedLease(definition, timing, calls, {
      ...acquisition,
      onEnd: () => current.get(key) === lease && current.delete(key),
      onReleased: () => unreleased.delete(lease),
    });
    current.set(key, lease);
    unreleased.add(lease);
    return lease;
  };

  const requireKey = (key: string) =>
    requireOption(name, "key", typeof key === "string" && key !== "", "a string that is not empty");

  const acquire = async (key: string, request: AcquireRequest = { owner: "" }) => {
    const { ignoresToken, isAdvisory, owner, signal: parent } = request;
    requireKey(key);
    requireOption(name, "owner", typeof owner === "string" && owner !== "", "a string that is not empty");
    const { signal, close } = sessions.open(parent);
    const startedAt = clock.now();
    const unused = new Set<Handle>();
    const started = (handle: Handle) => void unused.add(handle);
    const taking = detached(async () => {
      const taken = await untraced(() =>
        definition.take(key, { owner, ttlMs, signal, started, ...(isAdvisory && { isAdvisory }) }),
      );
      if (taken) {
        started(taken.handle);
        const earlier = current.get(key);
        // End the earlier lease even if this attempt was given up, because releasing this attempt frees the key.
        if (earlier && earlier.token < taken.token) {
          earlier.lose(failure(name, "LEASE_LOST", `${key} was acquired again.`));
        }
      }
      return taken;
    });
    const what = `the request for ${key}`;
    try {
      const taken = await within(abortable(taking, signal), timeoutMs, clock, name, what);
      // Refuse a lease whose time is already over, as after a pause of the process.
      if (clock.now() - startedAt >= HELD_PART * ttlMs) throw timedOut(name, what, timeoutMs);
      const lease = taken && keep({ ...taken, key, owner, startedAt });
      if (!lease) return undefined;
      unused.delete(taken.handle);
      if (taken.timeMs !== undefined && !ignoresToken) {
        // Wait in real time, because the token follows the registry's clock, even if a test has stopped `clock`.
        await sleep(systemClock, timeToPass(taken.token, taken.timeMs), signal);
        if (signal.aborted) void lease.release();
        signal.throwIfAborted();
      }
      return lease;
    } catch (error) {
      throw signal.aborted ? signal.reason : error;
    } finally {
      close();
      const releases: Promise<void>[] = [];
      const giveBack = () => {
        for (const handle of unused) releases.push(calls.giveBack(key, handle));
        unused.clear();
        return Promise.all(releases);
      };
      // Release only after the attempt has ended, because a write in flight could take the key after the release.
      const undone = ignore(within(taking, timeoutMs, clock, name, what)).then(giveBack);
      sessions.closing(undone, timeoutMs);
      void ignore(taking).then(giveBack);
    }
  };

  const ask = async <T>(
    what: string,
    parent: AbortSignal | undefined,
    step: (request: LeaseStepRequest) => Promise<T>,
  ) => {
    const { signal, close } = sessions.open(parent);
    return await calls.call(what, signal, step).finally(close);
  };

  const valuesOf = (values: ValuesDefinition): VersionedValues => ({
    async read(key, { signal } = {}) {
      requireKey(key);
      return await ask(`the read of ${key}`, signal, (request) => values.read(key, request));
    },
    async replace(key, value, { signal, version }) {
      requireKey(key);
      const fits = typeof value === "string" && new TextEncoder().encode(value).length <= MAX_VALUE_BYTES;
      requireOption(name, `the value of ${key}`, fits, `a string of at most ${MAX_VALUE_BYTES} bytes`);
      // Refuse the characters that registries reject or change. The output of `JSON.stringify` has none of them.
      requireOption(
        name,
        `the value of ${key}`,
        !/[\0\p{Surrogate}]/u.test(value),
        "free of U+0000 and lone surrogates",
      );
      return await ask(`the write of ${key}`, signal, (request) => values.replace(key, value, { ...request, version }));
    },
  });

  return {
    name,
    ttlMs,
    acquire,
    ...(definition.values && { values: valuesOf(definition.values) }),
    ...(definition.check && {
      async check({ signal } = {}) {
        await ask("the check", signal, async (request) => definition.check?.(request));
      },
    }),
    async [Symbol.asyncDispose]() {
      const disposed = sessions.dispose(async () => {
        await Promise.all([...unreleased].map((lease) => lease.release()));
        calls.close();
        await within(
          Promise.try(() => definition.dispose?.()),
          timeoutMs,
          clock,
          name,
          "dispose",
        );
      });
      for (const lease of current.values())
        lease.lose(failure(name, "DISPOSED", `the lease of ${lease.key} ended with it.`));
      await disposed;
    },
  };
}
