/** Entities and singletons have names for the wire. Messages and reports call them as the program does. */
import { unescapeKey } from "./entity-keys.js";

export interface EntityKey {
  readonly type: string;
  readonly key: string;
}

/** Undefined for other actors. */
export function entityOf(name: string): EntityKey | undefined {
  const [, type, escaped] = /^\$entity\.([\w-]+)\.(.+)$/.exec(name) ?? [];
  return type === undefined ? undefined : { type, key: unescapeKey(escaped as string) };
}

/** `show "premiere"`, `the singleton billing`, or the name of another actor. */
export function titleOf(name: string): string {
  if (!name.startsWith("$")) return name;
  const entity = entityOf(name);
  if (entity !== undefined) return `${entity.type} ${JSON.stringify(entity.key)}`;
  return name.replace(/^\$shard\.([\w-]+)\.\d+$/, "a host of $1").replace(/^\$singleton\./, "the singleton ");
}

/** With its node. */
export function titleAt({
  name,
  node,
}: {
  readonly name: string;
  readonly node: { readonly address: string };
}): string {
  return name.startsWith("$") ? `${titleOf(name)} on ${node.address}` : `${node}/${name}`;
}

/** The program's call for a method. Those of a shard serve the functions of a type, such as `keys()`. */
export function callTitle(actor: string, method: string): string {
  if (!actor.startsWith("$shard.")) return method;
  return method === "page" || method === "stored" ? "keys()" : `${method}()`;
}
