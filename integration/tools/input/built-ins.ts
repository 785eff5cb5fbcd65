/** Notices changes to the built-in objects of this process, and undoes them. */

const CLASSES = [Object, Array, Function, String, Number, Boolean, Date, RegExp, Error, Map, Set, Promise];

export const BUILT_IN_PROTOTYPES: readonly object[] = CLASSES.map(({ prototype }) => prototype);

const valueAt = (object: object, key: PropertyKey): unknown => Object.getOwnPropertyDescriptor(object, key)?.value;

/** The classes, their prototypes and their methods, because a chain of keys can reach each of them. */
const WATCHED = CLASSES.flatMap((type) => {
  const methods = Object.getOwnPropertyNames(type.prototype)
    .filter((key) => key !== "constructor" && typeof valueAt(type.prototype, key) === "function")
    .map((key) => [`${type.name}.prototype.${key}`, valueAt(type.prototype, key) as object] as const);
  return [[type.name, type] as const, [`${type.name}.prototype`, type.prototype as object] as const, ...methods];
}).map(([name, object]) => ({
  name,
  object,
  original: new Map(Reflect.ownKeys(object).map((key) => [key, Object.getOwnPropertyDescriptor(object, key)])),
}));

/** @returns the properties that were added or replaced, such as `Object.prototype.isAdmin` */
export function restoreBuiltIns(): string[] {
  const changed: string[] = [];
  for (const { name, object, original } of WATCHED) {
    for (const key of Reflect.ownKeys(object)) {
      const before = original.get(key);
      if (before !== undefined && (!before.writable || Object.is(before.value, Reflect.get(object, key)))) continue;
      changed.push(`${name}.${String(key)}`);
      if (before === undefined) Reflect.deleteProperty(object, key);
      else Object.defineProperty(object, key, before);
    }
  }
  return changed;
}
