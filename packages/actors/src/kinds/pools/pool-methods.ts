import { type AnyActorRef, QUERY_SUFFIX, STREAM_SUFFIX, shapeOf } from "../../kernel/index.js";

type Shape = ReturnType<typeof shapeOf>;

/** What the methods of a pool's actors are. While the pool is empty, those of its last actors count. */
export class PoolMethods {
  /** Undefined unless this process has the class. */
  className: string | undefined;
  /** The number of actors for each set of methods. */
  readonly #shapes = new Map<Shape, number>();
  /** For each method, whether it is a generator. */
  #streams = new Map<string, boolean>();
  #queries = new Set<string>();

  /** Undefined if no actor with this method is known. */
  isStream(method: string): boolean | undefined {
    return this.#streams.get(method);
  }

  isQuery(method: string): boolean {
    return this.#queries.has(method);
  }

  count(ref: AnyActorRef, change: 1 | -1): void {
    const shape = shapeOf(ref);
    const count = (this.#shapes.get(shape) ?? 0) + change;
    if (count === 0) this.#shapes.delete(shape);
    else this.#shapes.set(shape, count);
  }

  /** Must be called after the actors were counted. */
  read(): void {
    if (this.#shapes.size === 0) return;
    this.#streams = new Map();
    this.#queries = new Set();
    for (const { className, key } of this.#shapes.keys()) {
      this.className ??= className ?? undefined;
      for (const each of key.split(",")) {
        if (each.endsWith(QUERY_SUFFIX)) this.#queries.add(each.slice(0, -QUERY_SUFFIX.length));
        const isStream = each.endsWith(STREAM_SUFFIX);
        this.#streams.set(isStream ? each.slice(0, -STREAM_SUFFIX.length) : each, isStream);
      }
    }
  }
}
