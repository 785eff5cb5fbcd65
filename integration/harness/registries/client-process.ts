import { fileURLToPath } from "node:url";
import type { ServiceInstance } from "@rollcall/core";
import { Child } from "../servers/child.ts";

const PROGRAM = fileURLToPath(new URL("programs/client.ts", import.meta.url));

/** The argument of the process, as JSON. */
export interface ClientOptions {
  readonly module: string;
  readonly factory: string;
  readonly options: object;
  readonly announce?: ServiceInstance;
}

/** A line of its output. */
export type Said =
  | { readonly kind: "listing"; readonly ids: readonly string[] }
  /** The code of the error that ended its session. */
  | { readonly kind: "trouble"; readonly code: string }
  | { readonly kind: "announced" }
  | { readonly kind: "heap"; readonly bytes: number }
  | { readonly kind: "disposed" };

/** A process with a supervised subscription that prints what it sees. The caller has to kill it. */
export class ClientProcess {
  readonly #child: Child;

  /** @param prefix a command that runs a program on another machine */
  constructor(options: ClientOptions, prefix: readonly string[] = []) {
    const [program = "", ...args] = [...prefix, process.execPath, "--expose-gc", PROGRAM, JSON.stringify(options)];
    this.#child = new Child([program, ...args]);
  }

  /** Resolves when the newest listing contains exactly these ids, in any order. */
  async lists(ids: readonly string[], withinMs?: number): Promise<void> {
    const wanted = [...ids].sort().join();
    const matches = (said: ReturnType<typeof parse>) => said.kind === "listing" && said.ids.join() === wanted;
    for (let from = 0; ; ) {
      const index = await this.#child.find((line) => matches(parse(line)), from, withinMs);
      from = index + 1;
      const newest = this.#child.lines.findLastIndex((line) => parse(line).kind === "listing");
      if (newest <= index) return;
    }
  }

  /** Resolves with the code of the error that ended its first session. */
  async noticesTrouble(): Promise<string> {
    const index = await this.#child.find((line) => parse(line).kind === "trouble", 0);
    const said = parse(this.#child.lines[index] as string);
    return said.kind === "trouble" ? said.code : "";
  }

  async announced(): Promise<void> {
    await this.#child.find((line) => parse(line).kind === "announced", 0);
  }

  /** The size of its heap after a garbage collection, in bytes. */
  async heap(): Promise<number> {
    const from = this.#child.lines.length;
    this.#child.signal("SIGUSR2");
    const index = await this.#child.find((line) => parse(line).kind === "heap", from);
    const said = parse(this.#child.lines[index] as string);
    return said.kind === "heap" ? said.bytes : Number.NaN;
  }

  /** Changes its time of day: first by an hour forward, then by a day back. */
  jump(): void {
    this.#child.signal("SIGHUP");
  }

  /** Asks the process to dispose everything. Resolves with the exit code when it has ended. */
  async leave(withinMs: number): Promise<number | null> {
    this.#child.signal("SIGTERM");
    const late = setTimeout(() => this.#child.signal("SIGKILL"), withinMs);
    await this.#child.exited;
    clearTimeout(late);
    return this.#child.exitCode;
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.signal(signal);
  }

  kill(): Promise<void> {
    return this.#child.kill();
  }

  get lines(): readonly string[] {
    return this.#child.lines;
  }
}

function parse(line: string): Said | { readonly kind: "other" } {
  return line.startsWith("{") ? (JSON.parse(line) as Said) : { kind: "other" };
}
