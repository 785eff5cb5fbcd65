import type { Store } from "./store.js";

/** The name of a method of {@link Store}. */
export type StoreMethod = Exclude<keyof Store, "name" | symbol>;

type Method = (...args: never[]) => Promise<unknown>;

/** Whether each store has the method. A record, so that the compiler asks for each new method of {@link Store}. */
const IS_REQUIRED: Readonly<Record<StoreMethod, boolean>> = {
  claim: true,
  commit: true,
  due: true,
  keys: true,
  dueOfAll: false,
  peek: false,
  read: false,
  collections: false,
  snapshot: false,
};

export const STORE_METHODS = Object.keys(IS_REQUIRED) as readonly StoreMethod[];
export const REQUIRED_STORE_METHODS: readonly StoreMethod[] = STORE_METHODS.filter((name) => IS_REQUIRED[name]);

/**
 * A plain object with the name of a store, and with each method that it has. A wrapper that listed the methods by hand
 * would silently turn off an optional one that it forgot. The result does not dispose the store.
 *
 * @param wrap returns what takes the place of a method. Default: the method itself
 */
export function wrapStore(
  store: Store,
  wrap: (method: Method, name: StoreMethod) => Method = (method) => method,
): Store {
  const methods = STORE_METHODS.filter((name) => typeof store[name] === "function").map((name) => {
    const method: Method = (...args) => (store[name] as Method).apply(store, args);
    return [name, wrap(method, name)];
  });
  return { name: store.name, ...Object.fromEntries(methods) };
}
