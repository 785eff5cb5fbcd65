/** The longest value that each registry has to keep, in bytes of UTF-8. */
export const MAX_VALUE_BYTES = 200_000;

export interface VersionedValue {
  readonly value: string;
  /** Identifies the write. Only its equality has a meaning. */
  readonly version: string;
}

export interface ReadRequest {
  readonly signal?: AbortSignal | undefined;
}

export interface ReplaceRequest extends ReadRequest {
  /** The version that the key has to have. Undefined: the key has to be missing. */
  readonly version: string | undefined;
}

/**
 * Strings that a registry keeps beside its leases. They have no holder and never expire. A key is used either for a
 * value or for a lease. Both methods are linearizable, and reject with a `DiscoveryError` or the signal's reason.
 */
export interface VersionedValues {
  /** Sees each write that was confirmed before the call. Resolves with undefined only if the key is missing. */
  read(key: string, request?: ReadRequest): Promise<VersionedValue | undefined>;
  /**
   * Compare-and-set. Resolves with the new version, or with undefined if the key does not have the expected one. After
   * a rejection, the outcome is unknown, and the write can take effect for as long as the key has the expected version.
   * If a client repeats a request by itself, undefined can also mean that the write was applied and then replaced.
   *
   * @param value at most {@link MAX_VALUE_BYTES}, without U+0000 and lone surrogates
   */
  replace(key: string, value: string, request: ReplaceRequest): Promise<string | undefined>;
}
