import { join } from "node:path";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";
import type { NodeProcess } from "../../../harness/processes/node-process.ts";
import { startProgram } from "../../../harness/processes/start-program.ts";

/** An event of `rollcall discover --json`. */
export interface DiscoverEvent {
  readonly event: string;
  readonly at: string;
  readonly instances?: readonly { readonly id?: string; readonly host: string; readonly port: number }[];
  readonly [field: string]: unknown;
}

const PROGRAM = join(REPOSITORY, "packages/cli/dist/bin.js");

/** Starts the built command in its own process. */
export function discover(...args: readonly string[]): NodeProcess {
  return startProgram(PROGRAM, { args: ["discover", ...args] });
}

/** The next event that it prints with `--json`. Other events before it are passed over. */
export async function next(program: NodeProcess, wanted: string): Promise<DiscoverEvent> {
  for (;;) {
    const event = JSON.parse(await program.nextLine()) as DiscoverEvent;
    if (event.event === wanted) return event;
  }
}
