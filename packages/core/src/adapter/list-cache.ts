import type { DiscoveryError } from "../contract/discovery-error.js";
import type { InstanceLike } from "../listings/listing.js";

type Report = (problem: DiscoveryError) => void;

interface Parsed {
  readonly parts: readonly Buffer[];
  readonly entries: readonly InstanceLike[];
}

/**
 * For adapters that poll a whole list: remembers the entries of the last one, so that equal bytes are not parsed again.
 * Parsing reports problems, so each `report` has a last list of its own.
 */
export class ListCache {
  readonly #last = new WeakMap<Report, Parsed>();

  /**
   * @param parts the bytes of the list, such as its pages
   * @param parse its result may depend on nothing but `parts`
   */
  async read(
    parts: readonly Buffer[],
    report: Report,
    parse: () => Promise<readonly InstanceLike[]>,
  ): Promise<readonly InstanceLike[]> {
    const known = this.#find(parts, report);
    if (known) return known;
    // Before parsing, because two lists of the largest size may not fit the heap.
    this.#last.delete(report);
    const entries = await parse();
    this.#last.set(report, { parts, entries });
    return entries;
  }

  #find(parts: readonly Buffer[], report: Report): readonly InstanceLike[] | undefined {
    const last = this.#last.get(report);
    const isSame = last?.parts.length === parts.length && parts.every((part, at) => last.parts[at]?.equals(part));
    return isSame ? last.entries : undefined;
  }
}
