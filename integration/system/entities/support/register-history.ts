/** What a register answers to a write. */
export interface Written {
  /** The instance of the entity, and the id of its node. */
  readonly instance: string;
  readonly node: string;
  /** How many values the register has had, with this one. */
  readonly number: number;
  /** The value before this one. Undefined for the first. */
  readonly previous: string | undefined;
  /** When it was written, on the monotonic clock of the machine, in milliseconds. */
  readonly at: number;
}

/** A finished write, as its caller saw it. */
export interface Write {
  readonly key: string;
  readonly value: string;
  readonly sentAt: number;
  readonly endedAt: number;
  readonly written?: Written;
  /** The code of the error. */
  readonly failed?: string;
}

type Success = Write & { readonly written: Written };

/** Nodes whose entities may overlap with others and lose their values, such as the smaller side of a split. */
export type Lost = (node: string) => boolean;

/**
 * Checks the histories of registers: one instance of each at a time, and each write follows the one before it.
 *
 * @returns what was violated
 */
export function findViolations(writes: readonly Write[], isLost: Lost = () => false): string[] {
  const byKey = Map.groupBy(writes, ({ key }) => key);
  return [...byKey.values()].flatMap((ofKey) => {
    const answered = ofKey.filter((write): write is Success => write.written !== undefined);
    const inOrder = answered.toSorted((one, other) => one.written.at - other.written.at);
    const failed = new Set(ofKey.filter((write) => write.failed !== undefined).map(({ value }) => value));
    const onOne = inOrder.filter(({ written }) => !isLost(written.node));
    return [...findOverlaps(onOne), ...findGaps(inOrder, failed, isLost)];
  });
}

function findOverlaps(writes: readonly Success[]): string[] {
  const ended = new Set<string>();
  let current: Success | undefined;
  return writes.flatMap((write) => {
    const { instance } = write.written;
    const isBack = ended.has(instance);
    if (current !== undefined && current.written.instance !== instance) ended.add(current.written.instance);
    current = write;
    return isBack ? [`${write.key}: ${instance} wrote ${write.value} after another instance had written`] : [];
  });
}

/**
 * Writes without an answer may stand between two others. A value may be gone with its node, or have moved on from there
 * before that.
 */
function findGaps(writes: readonly Success[], failed: ReadonlySet<string>, isLost: Lost): string[] {
  let last: Success | undefined;
  let mayBeGone = true;
  const writtenOnLost = new Set<string>();
  const violations: string[] = [];
  for (const write of writes) {
    const { node, number, previous } = write.written;
    if (isLost(node)) {
      writtenOnLost.add(write.value);
      mayBeGone = true;
      continue;
    }
    const isNext = previous === last?.value && number === (last?.written.number ?? 0) + 1;
    const isMoved = previous !== undefined && mayBeGone && writtenOnLost.has(previous);
    const isExplained = previous === undefined ? mayBeGone : isMoved || failed.has(previous);
    if (!isNext && !isExplained) {
      violations.push(`${write.key}: ${write.value} replaced ${previous}, but ${last?.value} was the last value`);
    }
    last = write;
    mayBeGone = false;
  }
  return violations;
}
