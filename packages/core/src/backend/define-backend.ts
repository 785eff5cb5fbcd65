import { disposeAll } from "../combinators/combinator.js";
import { requireOption } from "../contract/discovery-error.js";
import type { Backend, BackendContext, BackendParts } from "./backend.js";

export interface BackendDefinition {
  /** The kind of server, such as `postgres`. */
  readonly name: string;
  /**
   * Creates the parts for one node. They connect when they are first used. `dispose` closes what they share, such as a
   * pool; it is called once, after the parts were disposed.
   */
  open(context: BackendContext): BackendParts & { dispose?(): unknown };
}

/**
 * Creates a backend from a discovery, and optionally a lease and a store.
 *
 * @throws DiscoveryError `INVALID_OPTION`, which names the field. `open` throws it for the parts
 */
export function defineBackend(definition: BackendDefinition): Backend {
  const { name, open } = Object(definition) as BackendDefinition;
  requireOption("defineBackend", "name", typeof name === "string" && name !== "", "a string");
  requireOption(name, "open", typeof open === "function", "a function");
  return {
    name,
    open(context) {
      const parts = definition.open(context);
      const {
        checkSetup,
        defaults = {},
        discovery,
        lease,
        selection,
        sharedStore,
        store,
      } = Object(parts) as BackendParts;
      const isDiscovery = typeof discovery?.subscribe === "function";
      requireOption(name, "the result of open", isDiscovery, "an object with a discovery, and no promise");
      const owned = [discovery, lease, store].filter((part) => part !== undefined);
      let disposed: Promise<void> | undefined;
      return {
        discovery,
        lease,
        store,
        ...(sharedStore && { sharedStore }),
        ...(selection && { selection }),
        ...(checkSetup && { checkSetup }),
        defaults,
        [Symbol.asyncDispose]() {
          disposed ??= disposeAll(owned).finally(() => parts.dispose?.());
          return disposed;
        },
      };
    },
  };
}
