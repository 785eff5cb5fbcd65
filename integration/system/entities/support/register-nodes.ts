import { fileURLToPath } from "node:url";
import { expect } from "vitest";
import { Program } from "../../cluster/support/program.ts";
import { addressOf, type Site } from "../../failure/support/site.ts";
import type { RegisterSetup } from "../programs/register-node.ts";
import type { Write } from "./register-history.ts";

const PROGRAM = fileURLToPath(new URL("../programs/register-node.ts", import.meta.url));
const PORT = 7337;

/** A process on one machine of a site that owns registers and writes to all of them. */
export class RegisterNode {
  readonly id: string;
  readonly #program: Program;

  private constructor(program: Program, id: string) {
    this.#program = program;
    this.id = id;
  }

  /** Resolves when the node is up. @param formationOf see {@link RegisterSetup} */
  static async start(site: Site, machine: number, machines: number, formationOf = 1): Promise<RegisterNode> {
    const contacts = Array.from({ length: machines }, (_, at) => `${addressOf(at + 1)}:${PORT}`);
    const setup: RegisterSetup = { host: addressOf(machine), port: PORT, contacts, formationOf };
    const program = Program.start(PROGRAM, { args: [JSON.stringify(setup)], through: site.prefixOf(machine) });
    const { up } = JSON.parse(await program.line()) as { readonly up: string };
    return new RegisterNode(program, up);
  }

  /** Lets the node leave, and waits until the process has ended. */
  async leave(): Promise<void> {
    this.#program.kill("SIGTERM");
    expect(await this.#program.exited, this.#program.stderr).toEqual({ code: 0, signal: null });
  }

  get exited(): Promise<unknown> {
    return this.#program.exited;
  }

  /** All writes that this node has finished. */
  get writes(): Write[] {
    const lines = this.#program.stdout.split("\n").slice(0, -1);
    return lines.map((line) => JSON.parse(line) as Write).filter(({ key }) => key !== undefined);
  }
}
