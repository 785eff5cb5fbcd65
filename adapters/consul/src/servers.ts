/** Options whose `url` can also be a list. */
export type WithServers<Options> = Omit<Options, "url"> & { readonly url?: string | readonly string[] };

/** The URLs of a list, or of a string in which commas separate them. */
export function urlsIn(url: unknown): string[] {
  return [url].flat().flatMap((each) => String(each).split(/,\s*(?=(?:https?|unix):)/i));
}

/** Which of several agents or servers is asked first. All sessions of a discovery share it, so only one waits for a lost server. */
export class Servers {
  readonly urls: readonly string[];
  #first = 0;

  constructor(urls: readonly string[]) {
    this.urls = urls;
  }

  /** The positions in `urls`, in the order in which a request tries them. */
  order(): number[] {
    return this.urls.map((_, turn) => (this.#first + turn) % this.urls.length);
  }

  /** The server at this position has failed, is slow, or has no leader. */
  avoid(position: number): void {
    if (position === this.#first) this.#first = (position + 1) % this.urls.length;
  }
}
