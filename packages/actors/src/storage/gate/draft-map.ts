/** One shared empty map, because most actors have either no alarms or no values, and an empty map takes 184 bytes. */
const NONE: ReadonlyMap<string, never> = new Map<string, never>();

/** A map whose latest changes can be undone. */
export class DraftMap<Value> {
  #now: Map<string, Value> | undefined;
  /** What the draft has replaced. Undefined without a draft. */
  before: Map<string, Value | undefined> | undefined;

  /** With the changes of the draft. */
  get now(): ReadonlyMap<string, Value> {
    return this.#now ?? NONE;
  }

  /** Changes the map outside the draft. */
  load(name: string, value: Value | undefined): void {
    this.#now ??= new Map();
    putInto(this.#now, name, value);
  }

  put(name: string, value: Value | undefined): void {
    this.before ??= new Map();
    if (!this.before.has(name)) this.before.set(name, this.now.get(name));
    this.load(name, value);
  }

  /** Begins a draft that has no changes yet. */
  touch(): void {
    this.before ??= new Map();
  }

  seal(): void {
    this.before = undefined;
  }

  /** @internal Whether the draft has changed a member. Without a name: whether it has added or deleted one. */
  isDrafted(name: string | undefined): boolean {
    if (name !== undefined) return this.before?.has(name) === true;
    return [...(this.before ?? [])].some(([each, value]) => (value !== undefined) !== this.now.has(each));
  }

  /** Hides the draft, so that other changes can be sealed. @returns a function that brings it back */
  setAside(): () => void {
    const { before } = this;
    this.before = undefined;
    return () => {
      this.before = before;
    };
  }

  /** Without the changes of the draft. */
  get sealed(): ReadonlyMap<string, Value> {
    if (this.before === undefined) return this.now;
    const sealed = new Map(this.now);
    for (const [name, value] of this.before) putInto(sealed, name, value);
    return sealed;
  }

  sealedOf(name: string): Value | undefined {
    return (this.before?.has(name) ? this.before : this.now).get(name);
  }

  /** Changes the sealed value, and also what the draft has made of it. So the change stays if the draft is undone. */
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
