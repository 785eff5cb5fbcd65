import type { ActorRuntimeContext } from "../definition/actor-runtime-context.js";
import { type WireContext, WireTypes } from "../definition/wire-types.js";
import { ActorError } from "../errors/actor-error.js";
import { checkSize } from "./check-size.js";
import { findObstacle, isPlainData, MAX_DEPTH, PROTO_KEY, TOO_DEEP } from "./find-obstacle.js";
import { warnOfLostClasses } from "./lost-classes.js";
import { BatchReader, BatchWriter } from "./value-batch.js";
import { copyValue, ENVELOPE_LEVELS, packValue, unpackValue } from "./value-codec.js";

/** From about 1,100 levels on, it depends on the compiler whether a node has enough stack to encode or decode a state. */
const STATE_LEVELS = 1_000;

/** Encodes and decodes values with the types and the limits of one node. `ActorServices` describes the public methods. */
export class NodeCodec {
  readonly wire: WireContext;
  readonly #settings: ActorRuntimeContext["settings"];

  constructor({ logger, settings }: ActorRuntimeContext, toRef: WireContext["toRef"]) {
    const types = new WireTypes(settings.types);
    this.wire = { types, checkClass: warnOfLostClasses(types, logger), toRef };
    this.#settings = settings;
  }

  pack(value: unknown): Uint8Array {
    return packValue(this.wire, value);
  }

  /** Allows no levels for envelopes, so that a value which this node can unpack is also readable for older nodes. */
  unpack(bytes: Uint8Array): unknown {
    return unpackValue(this.wire, bytes, this.#settings.maxDepth - ENVELOPE_LEVELS);
  }

  /** Copies a value as if it was sent to another node. @throws ActorError `NOT_SENDABLE` or `TOO_LARGE` */
  copy(value: unknown): unknown {
    return copyValue(this.wire, value, this.#settings);
  }

  /**
   * Like {@link unpack}, but of any depth, because the sender has given the state up.
   *
   * @param isEncoded whether objects of registered types stay encoded. {@link pack} accepts those
   */
  unpackState(bytes: Uint8Array, isEncoded = false): unknown {
    const unpack = () => unpackValue(this.wire, bytes, Number.POSITIVE_INFINITY);
    return isEncoded ? this.wire.types.encoded(unpack) : unpack();
  }

  /** Considers the depth, but not the size. */
  isSendable(value: unknown): boolean {
    const { maxDepth } = this.#settings;
    return isPlainData(value) || findObstacle(value, this.wire.types, Math.min(maxDepth, MAX_DEPTH)) === undefined;
  }

  /** Refuses the only key of JSON that cannot be sent, and nothing else. @throws ActorError `NOT_SENDABLE` */
  checkKeys(value: unknown): void {
    const obstacle = isPlainData(value) ? undefined : findObstacle(value, this.wire.types);
    if (obstacle?.endsWith(PROTO_KEY)) throw new ActorError("NOT_SENDABLE", `${obstacle}.`);
  }

  /**
   * Like {@link pack}, for the states of many actors. A node that ran out of stack for one state would lose them all.
   *
   * @throws Error if they cannot be sent, or are deeper than each node can decode
   */
  packStates(states: ReadonlyMap<string, unknown>): Uint8Array {
    const bytes = this.pack(states);
    const levels = Math.max(STATE_LEVELS, this.#settings.maxDepth);
    for (const state of states.values()) {
      const obstacle = isPlainData(state) ? undefined : findObstacle(state, this.wire.types, levels);
      if (obstacle?.endsWith(TOO_DEEP)) throw new Error(obstacle);
    }
    return bytes;
  }

  checkSize(value: unknown): void {
    checkSize(this.wire, value, this.#settings.maxMessageBytes);
  }

  batchWriter(envelopeBytes?: number): BatchWriter {
    return new BatchWriter(this.wire, this.#settings.maxMessageBytes, envelopeBytes);
  }

  batchReader(): BatchReader {
    return new BatchReader(this.wire, this.#settings.maxDepth);
  }
}
