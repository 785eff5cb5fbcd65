import { createHash, randomUUID } from "node:crypto";
import { systemClock } from "@rollcall/core";
import { wallTime } from "@rollcall/core/adapter";
import { type DefinedLease, defineLease, LastChanges, nextToken } from "@rollcall/core/lease";
import type { LoadConnection } from "../credentials/connection.js";
import { connectionLoader } from "../credentials/load-connection.js";
import { LeaseObjects } from "./lease-objects.js";
import {
  type Acquisition,
  acquired,
  isHeldBy,
  isLongOverdue,
  type LeaseObject,
  ownerOf,
  released,
  renewed,
  tokenOf,
  versionOf,
} from "./lease-record.js";
import { valuesOn } from "./lease-values.js";
import { checkLeaseOptions, type KubernetesLeaseOptions } from "./options.js";

/** A part of an object's name as Kubernetes allows it, which does not look like one that has a hash. */
const SIMPLE = /^(?!(.*-)?[\da-f]{16}$)(?=.{1,100}$)[a-z\d]([-a-z\d]*[a-z\d])?$/;

interface Handle extends Acquisition {
  /** The latest version that this process knows. */
  object?: LeaseObject | undefined;
}

/**
 * Gives keys to one owner at a time, with an object of `coordination.k8s.io/v1` for each key. Fails with the codes of
 * {@link kubernetesDiscovery}.
 *
 * As in client-go (`tools/leaderelection`), a holder has stopped when its object has not changed for the time of the
 * lease since this process first saw it. Clocks of other machines do not matter.
 *
 * @throws DiscoveryError `INVALID_OPTION`, naming the option
 */
export function kubernetesLease(options: KubernetesLeaseOptions): DefinedLease {
  const checked = checkLeaseOptions(options);
  const { service, namespace, ttlMs, timeoutMs, clock = systemClock, random } = checked;
  const name = `kubernetes(${namespace === undefined ? "" : `${namespace}/`}${service})`;
  const load = connectionLoader(name, checked);
  const objects = new LeaseObjects({
    name,
    namespace,
    timeoutMs,
    clock,
    maxDelayMs: timeoutMs,
    load,
  });
  const changes = new LastChanges(clock);

  /** Changes the object of an acquisition. Resolves with false if the key no longer belongs to it. */
  const update = async (
    key: string,
    handle: Handle,
    change: (object: LeaseObject) => LeaseObject,
    signal: AbortSignal,
  ): Promise<boolean> => {
    for (;;) {
      const object = handle.object ?? (await objects.find(leaseName(service, key), signal)).object;
      if (!object || !isHeldBy(object, handle)) return false;
      // After an error it is unknown whether the write took place.
      handle.object = undefined;
      handle.object = await objects.write(change(object), signal);
      if (handle.object) return true;
    }
  };

  const lease = defineLease<Handle>({
    // `timeoutMs` exceeds the timeout of a request, so that the request's error, which names the server, comes first.
    name,
    ttlMs,
    timeoutMs: 1.5 * timeoutMs,
    clock,
    random,
    async take(key, { isAdvisory, owner, started, signal }) {
      const name = leaseName(service, key);
      const missing: LeaseObject = { metadata: { name } };
      const handle: Handle = { owner, id: randomUUID() };
      for (;;) {
        const { object = missing, seconds } = await objects.find(name, signal);
        if (![owner, ""].includes(ownerOf(object)) && !(isAdvisory && isLongOverdue(object, seconds))) {
          const version = versionOf(object);
          changes.saw(key, version, 1_000 * (object.spec?.leaseDurationSeconds ?? 0) || ttlMs);
          if (changes.overdue(key) !== version) return undefined;
        }
        // The server tells whole seconds, so this node's clock adds the fraction.
        const timeMs = Math.min(Math.max(wallTime(clock), 1_000 * seconds), 1_000 * seconds + 999);
        const token = nextToken(timeMs, tokenOf(object));
        started(handle);
        handle.object = await objects.write(acquired(object, handle, { key, token, ttlMs }), signal);
        if (handle.object) return { token, timeMs, handle };
      }
    },
    renew: (key, handle, { signal }) => update(key, handle, renewed, signal),
    async give(key, handle, { signal }) {
      await update(key, handle, released, signal);
    },
    values: valuesOn(objects, (key) => leaseName(service, key)),
    check: ({ signal }) => objects.check(leaseName(service, "check"), signal),
    async dispose() {
      objects[Symbol.dispose]();
      load[Symbol.dispose]();
    },
  });
  return loggingInFirst(lease, load);
}

/**
 * The name of the object for a key, such as `orders.billing`. A key that Kubernetes does not allow in names gets a hash,
 * as in `orders.room-42-0123456789abcdef`.
 */
export function leaseName(service: string, key: string): string {
  if (SIMPLE.test(key)) return `${service}.${key}`;
  const readable = key
    .toLowerCase()
    .replace(/[^a-z\d]+/g, "-")
    .slice(0, 60)
    .replace(/^-/, "");
  return `${service}.${readable && `${readable}-`}${createHash("sha256").update(key).digest("hex").slice(0, 16)}`;
}

/**
 * Gets the credentials before the time of an attempt starts. An attempt has at most a quarter of `ttlMs`, and a
 * credential command may take longer. A renewal that waits for the command is repeated.
 */
function loggingInFirst(lease: DefinedLease, load: LoadConnection): DefinedLease {
  const { values } = lease;
  let isDisposed = false;
  /** Resolves also after an abort or dispose, for which the lease has the error. */
  const logIn = (signal: AbortSignal | undefined) =>
    new Promise<unknown>((resolve, reject) => {
      if (isDisposed || signal?.aborted) return resolve(undefined);
      signal?.addEventListener("abort", resolve);
      load()
        .finally(() => signal?.removeEventListener("abort", resolve))
        .then(resolve, (error) => (isDisposed ? resolve : reject)(error));
    });
  return {
    ...lease,
    acquire: (key, request) => logIn(request?.signal).then(() => lease.acquire(key, request)),
    values: values && {
      read: (key, request) => logIn(request?.signal).then(() => values.read(key, request)),
      replace: (key, value, request) => logIn(request.signal).then(() => values.replace(key, value, request)),
    },
    check: (request) => logIn(request?.signal).then(() => lease.check?.(request)),
    [Symbol.asyncDispose]() {
      isDisposed = true;
      return lease[Symbol.asyncDispose]();
    },
  };
}
