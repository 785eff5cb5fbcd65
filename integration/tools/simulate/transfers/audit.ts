import type { MisbehavingWorld } from "../misbehaving/misbehaving-world.ts";
import { TRANSFER_RULES } from "../misbehaving/rules.ts";
import type { Head, StoredWallets } from "./stored-wallets.ts";
import { LIST, newBooks, WALLETS } from "./wallet.ts";

const NO_LIST: Head = { generation: "", start: 0, paged: 0, firstPage: 0, nextPage: 0, full: [], tail: [] };

const pageNames = (generation: string, from: number, to: number) =>
  Array.from({ length: to - from }, (_, at) => `${generation}.${from + at}`);

function firstDouble(numbers: readonly number[]): number | undefined {
  const seen = new Set<number>();
  return numbers.find((number) => seen.size === seen.add(number).size);
}

/** Checks the store after each write, because all nodes could crash at that moment. */
export class Audit {
  readonly #world: MisbehavingWorld;
  readonly #stored: StoredWallets;
  /** The channels for which a receiver has ever stored a cursor. */
  readonly #opened = new Set<string>();

  constructor(world: MisbehavingWorld, stored: StoredWallets) {
    this.#world = world;
    this.#stored = stored;
  }

  check(key: string): void {
    const double = firstDouble(this.#stored.of(key).books.calls);
    if (double !== undefined) this.#world.violate(TRANSFER_RULES.callOnce, `${key} has the call ${double} twice`);
    this.#checkEntries(key);
    this.#checkPages(key);
    for (const from of WALLETS) {
      this.#checkCredits(from, key);
      this.#checkCursor(from, key);
    }
  }

  /** What has to go once the calls have ended and their receipts have expired. */
  leftovers(): string[] {
    return WALLETS.flatMap((key) => {
      const { alarms, sections } = this.#stored.of(key);
      const { lists: { [LIST]: head = NO_LIST, ...lists } = {}, ...others } = sections;
      const live = pageNames(head.generation, head.firstPage, head.nextPage + head.full.length);
      const pages = [...this.#stored.pagesOf(key)].filter(
        ([name, { entries, from }]) => !live.includes(name) || from + entries.length <= head.start,
      );
      return [
        ...Object.keys({ ...others, ...lists }).map((name) => `"${name}" of ${key}`),
        ...alarms.map(({ name }) => `the alarm ${name} of ${key}`),
        ...pages.map(([name]) => `the page ${name} of ${key}`),
      ];
    });
  }

  checkAtRest(): void {
    const world = this.#world;
    const left = this.leftovers();
    if (left.length > 0) world.violate(TRANSFER_RULES.tidy, `the store has ${left.slice(0, 5).join(", ")}`);
    const all = WALLETS.map((key) => this.#stored.of(key).books);
    const gain = all.reduce((sum, { balance }) => sum + balance - newBooks().balance, 0);
    if (gain !== 0) world.violate(TRANSFER_RULES.whole, `the sum is off by ${gain}`);
    const credited = all.flatMap((books) => Object.values(books.credited).flat());
    const refunded = all.flatMap((books) => books.refunded);
    const ended = [...credited, ...refunded];
    const wrong =
      firstDouble(ended) ?? all.flatMap(({ sent }) => Object.values(sent).flat()).find((call) => !ended.includes(call));
    if (wrong !== undefined) world.violate(TRANSFER_RULES.whole, `the transfer ${wrong} has not ended exactly once`);
    // The other checks hold for wallets that do nothing.
    if (credited.length === 0 || refunded.length === 0) {
      world.violate(TRANSFER_RULES.whole, `there are ${credited.length} credits and ${refunded.length} refunds`);
    }
  }

  #checkEntries(key: string): void {
    const { books, sections } = this.#stored.of(key);
    const { firstPage, full, generation, nextPage, paged, start, tail } = sections.lists?.[LIST] ?? NO_LIST;
    const pages = this.#stored.pagesOf(key);
    const names = pageNames(generation, firstPage, nextPage);
    const missing = names.find((name) => !pages.has(name));
    if (missing !== undefined) this.#world.violate(TRANSFER_RULES.entries, `${key} needs the missing page ${missing}`);
    const parts = [...names.flatMap((name) => pages.get(name) ?? []), { from: paged, entries: [...full, tail].flat() }];
    const found = parts.flatMap(({ entries, from }) => entries.slice(Math.max(0, start - from)));
    if (start === books.start && String(found) === String(books.entries)) return;
    const expected = `the ${books.entries.length} from position ${books.start}`;
    this.#world.violate(
      TRANSFER_RULES.entries,
      `${key} has ${found.length} entries from ${start}, and not ${expected}`,
    );
  }

  #checkPages(key: string): void {
    const { dead = {}, lists = {} } = this.#stored.of(key).sections;
    const named = [
      ...Object.values(lists).flatMap((head) =>
        pageNames(head.generation, head.firstPage, head.nextPage + head.full.length),
      ),
      ...Object.values(dead).flatMap(({ from, generation, to }) => pageNames(generation, from, to)),
    ];
    const orphan = [...this.#stored.pagesOf(key).keys()].find((name) => !named.includes(name));
    if (orphan !== undefined) this.#world.violate(TRANSFER_RULES.noOrphan, `${key} does not name its page ${orphan}`);
  }

  #checkCredits(from: string, to: string): void {
    const sent = this.#stored.of(from).books.sent[to] ?? [];
    let last = -1;
    for (const call of this.#stored.of(to).books.credited[from] ?? []) {
      const at = sent.indexOf(call);
      if (at < 0) this.#world.violate(TRANSFER_RULES.committed, `${to} has the transfer ${call}, and ${from} has not`);
      else if (at <= last) this.#world.violate(TRANSFER_RULES.inOrder, `${to} has ${call} after ${sent[last]}`);
      last = at;
    }
  }

  #checkCursor(from: string, to: string): void {
    const channels = Object.entries(this.#stored.of(from).sections.sends ?? {});
    const id = channels.find(([receiver]) => receiver.endsWith(to))?.[1].id;
    if (id === undefined) return;
    if (this.#stored.of(to).sections.received?.[id] !== undefined) this.#opened.add(id);
    else if (this.#opened.has(id)) this.#world.violate(TRANSFER_RULES.cursor, `${to} has forgotten ${id} of ${from}`);
  }
}
