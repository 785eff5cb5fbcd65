import { type ChildProcess, fork } from "node:child_process";
import { basename } from "node:path";
import { createInterface } from "node:readline";
import type { Request, Response } from "./child-main.ts";
import { processUs } from "./usage.ts";

export const MAIN = new URL("child-main.ts", import.meta.url);
const CALL_TIMEOUT_MS = 120_000;
/** Time for a normal exit, which may write a profile. */
const EXIT_TIMEOUT_MS = 10_000;

type Remote<Module> = {
  readonly [Name in keyof Module]: Module[Name] extends (...args: infer Args) => infer Result
    ? (...args: Args) => Promise<Awaited<Result>>
    : never;
};

interface ForkOptions {
  /** Printed with the process id if `NODE_OPTIONS` turns on a profiler, whose files are named by process id. */
  readonly label?: string;
  /** For Node.js. */
  readonly flags?: readonly string[];
  /** A compiled copy of {@link MAIN}, to run in its place. */
  readonly main?: URL | undefined;
  readonly env?: NodeJS.ProcessEnv;
  /** Receives each line of stderr, which is otherwise printed. */
  readonly onLog?: (line: string) => void;
}

const running = new Set<ChildProcess>();
// A stopped or busy child would not notice that its parent has gone.
process.on("exit", () => {
  for (const child of running) child.kill("SIGKILL");
});
process.on("SIGINT", () => process.exit(130));
process.on("SIGTERM", () => process.exit(143));

/** A process that runs one module. */
export class Child<Module = unknown> {
  /**
   * The exported functions of the module. Calls start in order and may overlap, so a function that waits for an event
   * reports that event. A call fails if the process ends first, or after two minutes.
   */
  readonly call = new Proxy({} as Remote<Module>, {
    get:
      (_, name: string) =>
      (...args: unknown[]) =>
        this.#request(name, args),
  });
  readonly pid: number;
  /** Resolves with the exit code, or with the signal that ended the process. */
  readonly exited: Promise<number | NodeJS.Signals>;
  readonly #name: string;
  readonly #process: ChildProcess;
  readonly #pending = new Map<number, PromiseWithResolvers<unknown>>();
  #requests = 0;

  constructor(module: URL, { label, flags = [], env, main = MAIN, onLog }: ForkOptions) {
    const child = fork(main, [module.href], {
      stdio: ["ignore", "ignore", onLog ? "pipe" : "inherit", "ipc"],
      serialization: "advanced",
      execArgv: [...flags],
      env: { ...process.env, ...env },
    });
    running.add(child);
    if (onLog && child.stderr) createInterface(child.stderr).on("line", onLog);
    this.#process = child;
    this.pid = child.pid as number;
    this.#name = `process ${this.pid} (${label ?? basename(module.pathname)})`;
    if (process.env.NODE_OPTIONS?.includes("-prof")) console.log(`profiling ${this.#name}`);
    child.on("message", ({ id, result }: Response) => this.#pending.get(id)?.resolve(result));
    this.exited = new Promise((resolve) => {
      child.once("exit", (code, signal) => {
        running.delete(child);
        const error = new Error(`The ${this.#name} ended with ${signal ?? code} during a call.`);
        for (const { reject } of this.#pending.values()) reject(error);
        resolve(signal ?? (code as number));
      });
    });
  }

  /** Resolves when the module is loaded and all earlier calls have started. */
  async ready(): Promise<void> {
    await this.processorUs();
  }

  /** The processor time since the start, in microseconds. */
  async processorUs(): Promise<number> {
    const { system, user } = (await this.#request(undefined, [])) as NodeJS.CpuUsage;
    return user + system;
  }

  signal(signal: NodeJS.Signals): void {
    this.#process.kill(signal);
  }

  /** Lets the process exit without shutting its node down, and waits for that. */
  async end(): Promise<void> {
    if (this.#process.connected) this.#process.disconnect();
    const timer = setTimeout(() => this.signal("SIGKILL"), EXIT_TIMEOUT_MS);
    await this.exited;
    clearTimeout(timer);
  }

  #request(name: string | undefined, args: readonly unknown[]): Promise<unknown> {
    const id = ++this.#requests;
    const response = Promise.withResolvers<unknown>();
    const late = () => response.reject(new Error(`The ${this.#name} did not respond within ${CALL_TIMEOUT_MS} ms.`));
    const timer = setTimeout(late, CALL_TIMEOUT_MS);
    this.#pending.set(id, response);
    this.#process.send({ id, name, args } satisfies Request, (error) => error && response.reject(error));
    return response.promise.finally(() => {
      clearTimeout(timer);
      this.#pending.delete(id);
    });
  }
}

/** Owns the processes of a measurement. Disposal ends the children, and then the servers that they use. */
export class Processes implements AsyncDisposable {
  readonly servers = new AsyncDisposableStack();
  readonly #children: Child[] = [];

  /** The child inherits `NODE_OPTIONS`. Its type is `typeof import(module)`. */
  fork<Module>(module: URL, options: ForkOptions = {}): Child<Module> {
    const child = new Child<Module>(module, options);
    this.#children.push(child);
    return child;
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.#children.map((child) => child.end()));
    await this.servers.disposeAsync();
  }
}

/** A server between the children. */
export interface Broker {
  readonly address: string;
  readonly pid: number;
}

/** The processor time of the children and their broker since they started, in microseconds. */
export async function processorUs(children: readonly Child[], broker?: Broker): Promise<number> {
  const each = await Promise.all(children.map((child) => child.processorUs()));
  const sum = each.reduce((total, us) => total + us);
  return broker === undefined ? sum : sum + processUs(broker.pid);
}
