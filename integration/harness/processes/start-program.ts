import { onTestFinished } from "vitest";
import { NodeProcess, type NodeProcessOptions } from "./node-process.ts";
import type { Handlers, ProgramEvent } from "./protocol.ts";

/** Starts a Node.js program that ends with the current test. A concurrent test has to pass its own `onEnd`. */
export function startProgram<Event extends ProgramEvent = never, Served extends Handlers = never>(
  program: string,
  options: NodeProcessOptions<Event> = {},
): NodeProcess<Event, Served> {
  return new NodeProcess(program, { onEnd: onTestFinished, ...options });
}
