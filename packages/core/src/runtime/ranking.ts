/** The names with the highest values, in bounded memory. */
export class Ranking {
  readonly #capacity: number;
  readonly #values = new Map<string, number>();
  /** A new name has to exceed this. */
  #floor = 0;

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Highest first. */
  get entries(): [name: string, value: number][] {
    return [...this.#values].sort(([, one], [, other]) => other - one);
  }

  /** Keeps the highest value of a name. */
  raise(name: string, value: number): void {
    if (value > this.#floor && value > (this.#values.get(name) ?? 0)) this.set(name, value);
  }

  /** Keeps the latest value of a name. 0 removes it. */
  set(name: string, value: number): void {
    const values = this.#values;
    if (value <= this.#floor && !values.has(name)) return;
    if (value > 0) values.set(name, value);
    else values.delete(name);
    if (values.size > this.#capacity) values.delete(this.entries.at(-1)?.[0] as string);
    this.#floor = values.size < this.#capacity ? 0 : Math.min(...values.values());
  }
}
