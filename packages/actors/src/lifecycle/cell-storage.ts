import type { CallEnd } from "../calls/delivery.js";
import type { ActorStorage } from "../definition/actor-storage.js";
import type { OutputScope } from "../interception/output-scope.js";

/** The storage of a singleton or an entity, as its cell sees it. */
export interface CellStorage {
  /** `this.context.storage`. */
  readonly handle: ActorStorage;
  /** Called before a call enters the mailbox. */
  arrives(): void;
  /** A call starts. @returns the scope of its method, which ends it when its writes are durable; null if it was refused */
  begin(end: CallEnd): (CallEnd & OutputScope) | null;
  /** Holds a value of a stream until the writes before it are durable. */
  pass<Value>(value: Value): Value | Promise<Value>;
}
