import { isDeepStrictEqual } from "node:util";
import type { Row } from "./database.ts";
import { isRejected, type LedgerEntry } from "./protocol.ts";

/** All are empty once the wallets have delivered their sends and deleted their dead pages. */
export interface WalletFindings {
  readonly wrongSum: readonly string[];
  /** Wallets whose payments were not credited once and in order, or refunded once. */
  readonly wrongSends: readonly string[];
  /** Wallets whose stored ledger differs from their payments. */
  readonly wrongLedgers: readonly string[];
  /** Pages without an entry of any list. */
  readonly leftPages: readonly string[];
}

interface Values {
  readonly to?: string;
  readonly balance?: number;
  readonly entries?: readonly string[];
  readonly credits?: readonly string[];
  readonly refunds?: readonly string[];
}

/** See docs/reference/stored-form.md. */
interface Head {
  readonly generation: string;
  readonly start: number;
  readonly firstPage: number;
  readonly nextPage: number;
  readonly full: readonly LedgerEntry[][];
  readonly tail: readonly LedgerEntry[];
}

interface Page {
  readonly from: number;
  readonly entries: readonly LedgerEntry[];
}

export const isPage = ({ collection, state }: Row) => collection.endsWith("~pages") && typeof state === "string";

/** @param rows the records of the wallets and of their pages. Lists are checked only in rows that have their `state` */
export function auditWallets(rows: readonly Row[]): WalletFindings {
  const wallets = rows.filter(({ collection }) => !collection.endsWith("~pages"));
  const pages = new Map<string, Page>(rows.filter(isPage).map(({ key, state }) => [key, JSON.parse(`${state}`)]));
  const valuesOf = (wanted?: string): Values => wallets.find(({ key }) => key === wanted)?.values ?? {};

  function hasRightSends({ key }: Row): boolean {
    const { entries = [], refunds = [], to } = valuesOf(key);
    const expected = [entries.filter((id) => !isRejected(id)), entries.filter(isRejected).sort()];
    return isDeepStrictEqual([valuesOf(to).credits ?? [], refunds.toSorted()], expected);
  }
  function entriesOf(head: Head): LedgerEntry[] {
    const paged = pageKeys(head, head.nextPage).flatMap((key) => pages.get(key)?.entries ?? []);
    return [...paged, ...head.full.flat(), ...head.tail];
  }
  function hasRightLedger(row: Row): boolean {
    const { ledger } = listsOf(row);
    const ids = ledger === undefined ? [] : entriesOf(ledger).map(({ id }) => id);
    return row.state === undefined || isDeepStrictEqual(ids, valuesOf(row.key).entries ?? []);
  }
  const livePagesOf = (head: Head) =>
    pageKeys(head, head.nextPage + head.full.length).filter((key) => {
      const page = pages.get(key);
      return page !== undefined && page.from + page.entries.length > head.start;
    });

  const live = new Set(wallets.flatMap((row) => Object.values(listsOf(row))).flatMap(livePagesOf));
  const sum = wallets.reduce((all, { key }) => all + (valuesOf(key).balance ?? 0), 0);
  return {
    wrongSum: sum === 0 ? [] : [`${sum} instead of 0`],
    wrongSends: wallets.filter((row) => !hasRightSends(row)).map(({ key }) => key),
    wrongLedgers: wallets.filter((row) => !hasRightLedger(row)).map(({ key }) => key),
    leftPages: [...pages.keys()].filter((key) => !live.has(key)),
  };
}

const listsOf = ({ state }: Row): Record<string, Head> => JSON.parse(state ?? "{}").lists ?? {};

const pageKeys = ({ firstPage, generation }: Head, end: number) =>
  Array.from({ length: end - firstPage }, (_, at) => `${generation}.${firstPage + at}`);
