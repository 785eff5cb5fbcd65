/** Reads several services with one request. @returns the records by service. A service without records may be missing. */
export type ReadServices<Found> = (services: readonly string[]) => Promise<ReadonlyMap<string, readonly Found[]>>;

interface Waiting<Found> {
  readonly service: string;
  found?: readonly Found[];
}

/**
 * Lets one request serve all lookups that wait for a connection, for a database that runs one request at a time on each.
 * Otherwise the polls of many services would queue on a few shared connections, until they time out.
 *
 * No lookup waits for the request of another one. Each still takes its turn, and ends at once if it has been served by
 * then. So an abort or an error affects only its own lookup, and no result is older than the lookup that gets it.
 */
export class JointLookups<Found> {
  readonly #maxServices: number;
  readonly #waiting = new Set<Waiting<Found>>();

  /** @param maxServices the most services of one request */
  constructor(maxServices: number) {
    this.#maxServices = maxServices;
  }

  /** @param inTurn waits for a connection, and then calls its argument with the function that reads on that connection */
  async lookUp(
    service: string,
    inTurn: (work: (read: ReadServices<Found>) => Promise<readonly Found[]>) => Promise<readonly Found[]>,
  ): Promise<readonly Found[]> {
    // A database returns the name as UTF-8, without a lone surrogate.
    const own: Waiting<Found> = { service: service.toWellFormed() };
    this.#waiting.add(own);
    try {
      return await inTurn(async (read) => own.found ?? (await this.#read(own, read)));
    } finally {
      this.#waiting.delete(own);
    }
  }

  async #read(own: Waiting<Found>, read: ReadServices<Found>): Promise<readonly Found[]> {
    this.#waiting.delete(own);
    // Those that another request is reading are read again, because that request may hang or be aborted.
    const others = this.#waiting.values().filter(({ found }) => found === undefined);
    const served = [own, ...others.take(this.#maxServices - 1)];
    const found = await read([...new Set(served.map(({ service }) => service))]);
    for (const each of served) each.found = found.get(each.service) ?? [];
    return found.get(own.service) ?? [];
  }
}
