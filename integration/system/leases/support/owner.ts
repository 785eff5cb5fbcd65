import { fileURLToPath } from "node:url";
import type { Cleanup } from "../../../harness/cleanup.ts";
import { Child } from "../../../harness/servers/child.ts";

const PROGRAM = fileURLToPath(new URL("../programs/owner.ts", import.meta.url));

/** The argument of a process, as JSON. */
export interface OwnerSetup {
  readonly host: string;
  /** Addresses of all nodes. */
  readonly contacts: readonly string[];
  /** The register, which also gives the leases. */
  readonly url: string;
  readonly ttlMs: number;
}

/** The output of a process, as lines of JSON. */
export type OwnerLine =
  /** The number of reachable members that are up, after each change. */
  | { readonly kind: "members"; readonly up: number }
  | { readonly kind: "owns"; readonly fence: number }
  /** The first write that the register refuses to an owner. */
  | { readonly kind: "refused"; readonly fence: number }
  | { readonly kind: "lease"; readonly check: string }
  | { readonly kind: "terminated"; readonly reason: "left" | "downed" };

type Kind = OwnerLine["kind"];

/** A node in a process of its own, whose singleton writes to the register. */
export class Owner {
  readonly #child: Child;
  readonly #restart: () => Owner;

  /** @param prefix command that runs a program on its machine */
  constructor(setup: OwnerSetup, prefix: readonly string[], onEnd: Cleanup) {
    const [file = "", ...args] = [...prefix, process.execPath, PROGRAM, JSON.stringify(setup)];
    this.#child = new Child([file, ...args]);
    onEnd(() => this.#child.kill());
    this.#restart = () => new Owner(setup, prefix, onEnd);
  }

  get exited(): Promise<void> {
    return this.#child.exited;
  }

  /** All lines of a kind so far. */
  said<K extends Kind>(kind: K): Extract<OwnerLine, { kind: K }>[] {
    return this.#child.lines.flatMap((line) => {
      const parsed = parse(line);
      return parsed?.kind === kind ? [parsed as Extract<OwnerLine, { kind: K }>] : [];
    });
  }

  /** Resolves with the first line from now on that is accepted, or with the last one so far. */
  async says<K extends Kind>(
    kind: K,
    accepts: (line: Extract<OwnerLine, { kind: K }>) => boolean = () => true,
  ): Promise<Extract<OwnerLine, { kind: K }>> {
    const last = this.said(kind).at(-1);
    if (last && accepts(last)) return last;
    const { lines } = this.#child;
    const index = await this.#child.find((text) => {
      const line = parse(text);
      return line?.kind === kind && accepts(line as Extract<OwnerLine, { kind: K }>);
    }, lines.length);
    return parse(lines[index] as string) as Extract<OwnerLine, { kind: K }>;
  }

  kill(): Promise<void> {
    return this.#child.kill();
  }

  /** Starts the next process on the same machine, as a supervisor would. */
  async startAgain(): Promise<Owner> {
    await this.exited;
    return this.#restart();
  }
}

function parse(text: string): OwnerLine | undefined {
  return text.startsWith("{") ? (JSON.parse(text) as OwnerLine) : undefined;
}
