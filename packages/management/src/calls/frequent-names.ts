interface Entry {
  /** Includes `inherited`. */
  count: number;
  /** The count of the entry that it has replaced. */
  readonly inherited: number;
  /** How often the name was seen. */
  samples: number;
}

/** Fewer samples that stand for many calls say nothing about one name. */
const LEAST_SAMPLES = 3;

/**
 * The most frequent names of a stream, in bounded memory (Space-Saving, Metwally et al. 2005). A name that has more than
 * one in `capacity` of the stream is always among them.
 */
export class FrequentNames {
  readonly #capacity: number;
  readonly #entries = new Map<string, Entry>();

  constructor(capacity: number) {
    this.#capacity = capacity;
  }

  /** Each with its count since it was last among them. */
  get entries(): [name: string, count: number][] {
    return [...this.#entries].flatMap(([name, { count, inherited, samples }]) => {
      const own = count - inherited;
      return samples >= LEAST_SAMPLES || samples === own ? [[name, own]] : [];
    });
  }

  /** @param weight the number of occurrences that this one stands for */
  add(name: string, weight = 1): void {
    const known = this.#entries.get(name);
    if (known === undefined) {
      const inherited = this.#entries.size < this.#capacity ? 0 : this.#removeRarest();
      this.#entries.set(name, { count: inherited + weight, inherited, samples: 1 });
      return;
    }
    known.count += weight;
    known.samples++;
  }

  #removeRarest(): number {
    let [rarest, least] = ["", Infinity];
    this.#entries.forEach(({ count }, name) => {
      if (count < least) [rarest, least] = [name, count];
    });
    this.#entries.delete(rarest);
    return least;
  }
}
