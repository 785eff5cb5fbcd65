import { type ChildProcess, spawn } from "node:child_process";
import { once } from "node:events";
import { createInterface } from "node:readline";
import { fileURLToPath } from "node:url";
import type { ServiceLine, ServiceSetup } from "./protocol.ts";

const PROGRAM = fileURLToPath(new URL("../programs/service.ts", import.meta.url));

/** A node of the service in its own process and network namespace. */
export class ServiceProcess {
  readonly exited: Promise<void>;
  /** Resolves when the node is up; rejects if the process ends earlier. */
  readonly up: Promise<void>;
  readonly #child: ChildProcess;
  #stderr = "";

  constructor(setup: ServiceSetup, prefix: readonly string[], onLine: (line: ServiceLine) => void) {
    const [file = "", ...args] = [...prefix, process.execPath, PROGRAM, JSON.stringify(setup)];
    const child = spawn(file, args, { stdio: ["ignore", "pipe", "pipe"] });
    this.#child = child;
    child.stderr.on("data", (chunk: Buffer) => {
      this.#stderr += chunk.toString();
    });
    this.exited = once(child, "close").then(() => {});
    this.up = new Promise((resolve, reject) => {
      createInterface({ input: child.stdout }).on("line", (text) => {
        const line = JSON.parse(text) as ServiceLine;
        if (line.kind === "up") resolve();
        onLine(line);
      });
      void this.exited.then(() => reject(new Error(`A node ended before it was up: ${this.#stderr}`)));
    });
    this.up.catch(() => {});
  }

  /** The error output without the node's log, which reports the faults. It is empty unless the process had problems. */
  get complaints(): string {
    return this.#stderr.replaceAll(/^\S+Z rollcall (warn|error): .*\n/gm, "");
  }

  signal(signal: NodeJS.Signals): void {
    this.#child.kill(signal);
  }
}
