/** One shared empty map, because most actors have either no alarms or no values, and an empty map takes 184 bytes. */
const NONE: ReadonlyMap<string, never> = new Map<string, never>();

/**
 * A map whose latest changes, the *draft*, can be undone. `seal` makes the changes of the draft final. An actor's
 * values, alarms and lists are kept in such maps, so that a method that throws leaves no trace.
 */
export class DraftMap<Value> {
  #now: Map<string, Value> | undefined;
  /**
   * The undo log: the previous value of each name that was changed since the last `seal`. Undefined if there is nothing
   * to undo or to commit.
   */
  before: Map<string, Value | undefined> | undefined;

  /** The present entries of the map, including the changes that can still be undone. */
  get now(): ReadonlyMap<string, Value> {
    return this.#now ?? NONE;
  }

  /** Sets or deletes an entry without noting it in the undo log, so `undo` does not take this change back. */
  load(name: string, value: Value | undefined): void {
    this.#now ??= new Map();
    putInto(this.#now, name, value);
  }

  put(name: string, value: Value | undefined): void {
    this.before ??= new Map();
    if (!this.before.has(name)) this.before.set(name, this.now.get(name));
    this.load(name, value);
  }

  /**
   * Makes the map count as written although no entry has changed, so that a commit follows. That commit checks the
   * version of the record, or stores what is in no map, such as the number of migrations.
   */
  touch(): void {
    this.before ??= new Map();
  }

  seal(): void {
    this.before = undefined;
  }

  /**
   * Whether a change that can still be undone affects the entry with this name, to detect conflicts. Without
   * a name: whether such a change has added or deleted any entry.
   */
  isDrafted(name: string | undefined): boolean {
    if (name !== undefined) return this.before?.has(name) === true;
    return [...(this.before ?? [])].some(([each, value]) => (value !== undefined) !== this.now.has(each));
  }

  /**
   * Hides the undo log for a moment, so that other changes can be made final while the running method's changes can
   * still be undone.
   *
   * @returns a function that brings the undo log back
   */
  setAside(): () => void {
    const { before } = this;
    this.before = undefined;
    return () => {
      this.before = before;
    };
  }

  /** The entries of the map without the changes that can still be undone. A commit stores these entries. */
  get sealed(): ReadonlyMap<string, Value> {
    if (this.before === undefined) return this.now;
    const sealed = new Map(this.now);
    for (const [name, value] of this.before) putInto(sealed, name, value);
    return sealed;
  }

  sealedOf(name: string): Value | undefined {
    return (this.before?.has(name) ? this.before : this.now).get(name);
  }

  /**
   * Applies a change both to the present value of an entry and to its value in the undo log. So the change stays,
   * whether the running method returns or throws.
   */
  amend(name: string, change: (value: Value | undefined) => Value | undefined): void {
    if (this.before?.has(name)) this.before.set(name, change(this.before.get(name)));
    this.load(name, change(this.now.get(name)));
  }

  undo(): void {
    for (const [name, value] of this.before ?? []) this.load(name, value);
    this.before = undefined;
  }
}

export function copyOf<Value>(map: ReadonlyMap<string, Value> = NONE): ReadonlyMap<string, Value> {
  return map.size === 0 ? NONE : new Map(map);
}

function putInto<Value>(map: Map<string, Value>, name: string, value: Value | undefined): void {
  if (value === undefined) map.delete(name);
  else map.set(name, value);
}
