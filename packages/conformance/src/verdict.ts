import { AssertionError } from "node:assert";
import { formatEndpoint, isDiscoveryError, type Listing, type ServiceInstance } from "@rollcall/core";

/** Fails the case. The message says what happened and what the author of the adapter should change. */
export function fail(message: string): never {
  throw failure({ message, stackStartFn: fail });
}

/** Fails the case because a wait has run out of time. The `operator` of the error tells that from a wrong result. */
export function timeOut(message: string): never {
  throw failure({ message, operator: "timeout", stackStartFn: timeOut });
}

export function check(condition: unknown, message: string): asserts condition {
  if (!condition) throw failure({ message, stackStartFn: check });
}

function failure(options: ConstructorParameters<typeof AssertionError>[0]): AssertionError {
  const error = new AssertionError(options);
  // Node.js stores the name of a diff mode here, which vitest would print as if it were a diff.
  Reflect.deleteProperty(error, "diff");
  return error;
}

/** The state of a promise after some time. */
export type Outcome<T> =
  | { readonly state: "fulfilled"; readonly value: T }
  | { readonly state: "rejected"; readonly reason: unknown }
  | { readonly state: "pending" };

/** Waits for a promise for at most `ms` milliseconds. Never rejects, and leaves no timer behind. */
export function outcome<T>(promise: PromiseLike<T>, ms: number): Promise<Outcome<T>> {
  return new Promise((resolve) => {
    const timer = setTimeout(() => resolve({ state: "pending" }), ms);
    promise.then(
      (value) => {
        clearTimeout(timer);
        resolve({ state: "fulfilled", value });
      },
      (reason) => {
        clearTimeout(timer);
        resolve({ state: "rejected", reason });
      },
    );
  });
}

/** Returns or throws the promise's result. Fails the case with the message `late` if it takes too long. */
export async function within<T>(promise: PromiseLike<T>, ms: number, late: string): Promise<T> {
  const result = await outcome(promise, ms);
  if (result.state === "pending") return timeOut(`${late} (waited ${ms} ms).`);
  if (result.state === "rejected") throw result.reason;
  return result.value;
}

/** Formats a listing for a message, such as `{10.77.0.1:7001, 10.77.0.2:7002}`. Shortens long ones. */
export function show(listing: Iterable<ServiceInstance>): string {
  const places = [...listing].map(formatEndpoint).sort();
  return `{${places.slice(0, 8).join(", ")}${places.length > 8 ? `, … ${places.length} in all` : ""}}`;
}

/** Formats an error for a message, with its code or name. */
export function showError(error: unknown): string {
  if (isDiscoveryError(error)) return `${error.code} (${error.message})`;
  return error instanceof Error ? `${error.name} (${error.message})` : String(error);
}

/** Whether both contain the same hosts and ports. Ignores order and duplicates. */
export function samePlaces(one: Iterable<ServiceInstance>, other: Iterable<ServiceInstance>): boolean {
  return new Set([...one].map(formatEndpoint)).symmetricDifference(new Set([...other].map(formatEndpoint))).size === 0;
}

export function find(listing: Listing, wanted: ServiceInstance): ServiceInstance | undefined {
  return listing.find((instance) => instance.host === wanted.host && instance.port === wanted.port);
}

/** Returns an instance as it is listed. Fails the case if it is missing, so that no advice on its details misleads. */
export function listedIn(listing: Listing, wanted: ServiceInstance, advice: string): ServiceInstance {
  return find(listing, wanted) ?? fail(`${show([wanted])} is missing from the listing ${show(listing)}: ${advice}.`);
}
