/** A write that was confirmed to its caller. */
export interface Confirmed {
  readonly key: string;
  /** Unique among all writes. */
  readonly id: string;
  /** The index of `id` in the entries of the account, as the response gave it. */
  readonly place: number;
  /** Whether the write has also set an alarm, whose name is `id`. */
  readonly hasAlarm: boolean;
}

/** An account as the database has it. */
export interface Account {
  readonly entries: readonly string[];
  /** The names of the alarms that have fired, and of those that are still set. */
  readonly fired: readonly string[];
  readonly pending: readonly string[];
}

export type Accounts = ReadonlyMap<string, Account>;

/** All are empty if the store has kept its promises. */
export interface Violations {
  /** Confirmed, but missing or in another place. */
  readonly lostWrites: readonly string[];
  readonly doubleWrites: readonly string[];
  /** Confirmed, but neither fired nor rightly waiting. */
  readonly lostAlarms: readonly string[];
}

/** @param due so many of the first writes had the time for their alarms to fire. Those of later ones may still be set */
export function audit(confirmed: readonly Confirmed[], due: number, accounts: Accounts): Violations {
  const name = ({ id, key }: Confirmed) => `${id} to ${key}`;
  const isKept = ({ id, key, place }: Confirmed) => accounts.get(key)?.entries[place] === id;
  const isSet = ({ id, key }: Confirmed) => accounts.get(key)?.pending.includes(id);
  const later = unfired(confirmed.slice(due), accounts);
  return {
    lostWrites: confirmed.filter((write) => !isKept(write)).map(name),
    doubleWrites: [...accounts].flatMap(([key, { entries }]) => (new Set(entries).size < entries.length ? key : [])),
    lostAlarms: [...unfired(confirmed.slice(0, due), accounts), ...later.filter((write) => !isSet(write))].map(name),
  };
}

/** The writes whose alarms have not fired. */
export function unfired(confirmed: readonly Confirmed[], accounts: Accounts): Confirmed[] {
  return confirmed.filter(({ hasAlarm, id, key }) => hasAlarm && !accounts.get(key)?.fired.includes(id));
}
