import { join } from "node:path";
import { fileURLToPath } from "node:url";
import type { Finding } from "@rollcall/management/internal";
import { expect } from "vitest";
import { REPOSITORY } from "../../../../../scripts/lib/workspace.ts";
import { isOfBusyMachine } from "../../../../harness/busy-machine.ts";
import type { Cleanup } from "../../../../harness/cleanup.ts";
import { Child } from "../../../../harness/processes/child.ts";
import { NodeProcess } from "../../../../harness/processes/node-process.ts";
import type { Event, Served, Setup } from "../programs/seats.ts";
import { comparable } from "./operator.ts";

const PROGRAM = fileURLToPath(new URL("../programs/seats.ts", import.meta.url));
const COMMAND = join(REPOSITORY, "packages/cli/dist/bin.js");
export const TOKEN = "the-token-of-the-seats-test";
export const READ_TOKEN = "the-read-token-of-the-seats-test";

/** Three nodes of the seat-booking service, and the shell of their operator. */
export class Seats {
  nodes: NodeProcess<Event, Served>[] = [];
  /** The management of the first node. */
  url = "";
  readonly #database: string;
  readonly #onEnd: Cleanup;

  constructor(database: string, onEnd: Cleanup) {
    this.#database = database;
    this.#onEnd = onEnd;
  }

  /** Replaces all nodes. */
  async deploy(release: Omit<Setup, "url"> = {}): Promise<void> {
    await Promise.all(this.nodes.map((node) => node.kill("SIGTERM")));
    const setup: Setup = { url: this.#database, ...release };
    const env = { ROLLCALL_TOKEN: TOKEN, ROLLCALL_READ_TOKEN: READ_TOKEN };
    const options = { setup, serves: true, env, onEnd: this.#onEnd };
    this.nodes = [1, 2, 3].map(() => new NodeProcess(PROGRAM, options));
    const [first] = await Promise.all(this.nodes.map((node) => node.firstEvent("ready")));
    this.url = `${first?.management}`;
  }

  all<Name extends keyof Served>(name: Name, ...args: Parameters<Served[Name]>) {
    return Promise.all(this.nodes.map((node) => node.ask(name, ...args)));
  }

  /** Runs a line in a shell, as the operator would paste it. */
  async run(line: string): Promise<{ readonly code: number | null; readonly text: string }> {
    const script = `rollcall() { "$NODE" "$COMMAND" "$@" --url "$URL"; }\n${line}`;
    const env = { NODE: process.execPath, COMMAND, URL: this.url, ROLLCALL_TOKEN: TOKEN };
    const child = new Child(["sh", "-c", script], { env });
    const { code } = await child.exited;
    const text = child.lines.join("\n");
    if (process.env.ROLLCALL_SCREENS && !line.includes("--json")) console.log(`$ ${line}\n${text}`);
    return { code, text };
  }

  /** Waits until `rollcall explain` has exactly these problems. Addresses are left out. @returns the first one */
  async explains(...wanted: string[]): Promise<Finding> {
    let problems: Finding[] = [];
    // Nodes that hold no lease check its registry once a minute.
    const general = (sentences: string[]) =>
      comparable(sentences).map((what) => what.replace(/[\d.]+:\d+/g, "NODE").replace("do leases and", "does"));
    const look = async () => {
      const { findings } = JSON.parse((await this.run("rollcall explain --json")).text) as { findings: Finding[] };
      problems = findings.filter(({ severity, what }) => severity !== "notice" && !isOfBusyMachine(what));
      return general(problems.map(({ what }) => what));
    };
    await expect.poll(look, { interval: 500 }).toEqual(general(wanted));
    if (process.env.ROLLCALL_SCREENS) await this.run("rollcall explain");
    return problems[0] as Finding;
  }
}
