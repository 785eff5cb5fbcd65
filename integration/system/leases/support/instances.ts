/** The time in which one instance of a singleton, an entity or a job was active, in milliseconds. */
export interface Instance {
  readonly name: string;
  /** The address of its node. */
  readonly node: string;
  readonly startedAt: number;
  /** Infinity while it is active. */
  stoppedAt: number;
}

/** The instances of all nodes, by a clock that they share. */
export class Instances {
  readonly all: Instance[] = [];

  started(name: string, node: string, at: number): void {
    this.all.push({ name, node, startedAt: at, stoppedAt: Infinity });
  }

  stopped(name: string, node: string, at: number): void {
    const instance = this.activeOn(node).find((each) => each.name === name);
    if (instance) instance.stoppedAt = at;
  }

  /** The process of a node has ended. */
  ended(node: string, at: number): void {
    for (const instance of this.activeOn(node)) instance.stoppedAt = at;
  }

  get active(): Instance[] {
    return this.all.filter(({ stoppedAt }) => stoppedAt === Infinity);
  }

  activeOn(node: string): Instance[] {
    return this.active.filter((instance) => instance.node === node);
  }

  /** The first instance of the same name that another node has started later. */
  successorOf({ name, node, startedAt }: Instance): Instance | undefined {
    return this.all.find((other) => other.name === name && other.node !== node && other.startedAt > startedAt);
  }

  /** A line for each instance that started while another one of its name was active. */
  overlaps(): string[] {
    return this.all.flatMap((first) => {
      const isDuring = (at: number) => first.startedAt <= at && at < first.stoppedAt;
      return this.all
        .filter((second) => second !== first && second.name === first.name && isDuring(second.startedAt))
        .map(({ name, node, startedAt }) => {
          const ms = Math.round(first.stoppedAt - startedAt);
          return `${name} started on ${node} ${ms === Infinity ? "" : `${ms} ms `}before it stopped on ${first.node}`;
        });
    });
  }
}
