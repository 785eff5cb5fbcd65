import { fileURLToPath } from "node:url";
import type { Cleanup } from "../../../../harness/cleanup.ts";
import { Child } from "../../../../harness/servers/child.ts";

const PROGRAM = fileURLToPath(new URL("../programs/node.ts", import.meta.url));

/** The token that the page on {@link PROTECTED_PORT} asks for. */
export const TOKEN = "a-token-for-this-test";
export const PROTECTED_PORT = 7734;

export interface NodeSetup {
  readonly host: string;
  readonly contacts: readonly string[];
  readonly secret: string;
}

export interface RunningNode {
  readonly child: Child;
  /** Where its management listens on its machine. */
  readonly url: string;
}

/** Starts a node on a machine. @param prefix the command that runs a program there */
export async function startNode(setup: NodeSetup, prefix: readonly string[], onEnd: Cleanup): Promise<RunningNode> {
  const [file = "", ...args] = [...prefix, process.execPath, PROGRAM, JSON.stringify(setup)];
  const child = new Child([file, ...args]);
  onEnd(() => child.kill());
  return { child, url: await child.line((line) => line.startsWith("http")) };
}
