import { type DiscoveryError, requireOption } from "../contract/discovery-error.js";
import type { ServiceInstance } from "../contract/service-discovery.js";

/** The argument of the functions of a registration. */
export interface RegistrationRequest {
  /**
   * Aborts when the function has ended or has taken `timeoutMs`. It does not abort with the caller's signal, because a
   * registry may still carry out a request that was cancelled.
   */
  readonly signal: AbortSignal;
  /** For problems that the function solves itself. */
  readonly report: (problem: DiscoveryError) => void;
  /**
   * Call this when the client learns that the record or its connection is lost. The next renewal then comes soon.
   * `reason` is reported.
   */
  readonly lost: (reason?: unknown) => void;
}

/**
 * How an instance gets into the registry. Core calls these functions: it renews, registers again after the registry
 * has lost the record, retries failures, and withdraws only after a write in flight has ended.
 */
export interface RegistrationDefinition {
  /**
   * Milliseconds between renewals, minus up to a tenth of jitter. Give a record that expires three times as long. After
   * a failure the next attempt comes sooner. Default: 5000.
   */
  readonly renewMs?: number;
  /** Time-out of each function in milliseconds. Default: that of the definition. */
  readonly timeoutMs?: number;
  /**
   * Writes the record, or replaces it, and resolves once the registry lists it. Throws if the registry refuses it.
   * A result with `host` and `port` is the listed instance, for one that differs from `self`. Other results are ignored.
   *
   * If the registry refuses the node for good, throw a `DiscoveryError` whose code is not retried, such as `FORBIDDEN`
   * or `CONFLICT`. The record is then left alone, because it can belong to another node.
   */
  register(self: ServiceInstance, request: RegistrationRequest): Promise<unknown>;
  /**
   * Renews the record with less work than `register`. Resolves with false if the registry no longer has it. Default:
   * `register` is called again.
   */
  renew?(self: ServiceInstance, request: RegistrationRequest): Promise<boolean>;
  /**
   * Replaces the record after `setReady` has changed the metadata of `self`. All later calls get the new `self`.
   * Default: `register`. A registration that a function has created has no default, because it may hold the old `self`.
   */
  update?(self: ServiceInstance, request: RegistrationRequest): Promise<unknown>;
  /**
   * Removes the record. A missing record is no error, and that of a replacement at the same address has to stay.
   * Also called if the first registration fails with a retryable error, because the registry may have carried it out.
   */
  unregister(self: ServiceInstance, request: RegistrationRequest): Promise<unknown>;
  /** Closes what the other functions have opened for this instance. Called once, at the end. */
  close?(self: ServiceInstance, request: RegistrationRequest): unknown;
}

/** @throws DiscoveryError `INVALID_OPTION`, which names the field */
export function checkRegistration(name: string, registration: RegistrationDefinition): void {
  const { register, unregister, renewMs = 1, timeoutMs = 1 } = Object(registration);
  const need = (field: string, holds: boolean, what: string) =>
    requireOption(name, `registration.${field}`, holds, what);
  need("register", typeof register === "function", "a function");
  need("unregister", typeof unregister === "function", "a function");
  need("renewMs", renewMs > 0, "more than 0 ms");
  need("timeoutMs", timeoutMs > 0, "more than 0 ms");
}
