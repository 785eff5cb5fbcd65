/** For the programs that a `NodeProcess` runs: their side of the connection. */
import { writeSync } from "node:fs";
import { flushCompileCache } from "node:module";
import type { Handlers, ProgramEvent, Request, Response } from "./protocol.ts";

// Node.js writes its compile cache at the exit, but tests kill most programs.
flushCompileCache();

/** An adapter in a setup: the factory of a package, and its options as JSON. */
export interface AdapterSetup {
  readonly module: string;
  readonly factory: string;
  readonly options: object;
}

export function readSetup<Setup>(): Setup {
  return JSON.parse(process.argv[2] ?? "") as Setup;
}

export async function openAdapter<Adapter>({ module, factory, options }: AdapterSetup): Promise<Adapter> {
  const { [factory]: create } = (await import(module)) as Record<string, (options: object) => Adapter>;
  if (create === undefined) throw new Error(`${module} has no ${factory}`);
  return create(options);
}

const lineOf = ({ kind, ...rest }: ProgramEvent) => `${JSON.stringify({ kind, ...rest })}\n`;

export function emit<Event extends ProgramEvent>(event: Event): void {
  process.stdout.write(lineOf(event));
}

/** A kill loses no such event, but the program blocks while its parent does not read. */
export function emitSync<Event extends ProgramEvent>(event: Event): void {
  writeSync(1, lineOf(event));
}

/** Responds to requests, including those that were sent earlier. The process then lives as long as its parent. */
export function serve(handlers: Handlers): void {
  const respond = (response: Response) => process.send?.(response);
  process.on("message", async ({ id, name, args }: Request) => {
    try {
      respond({ id, value: await (handlers[name] as (...args: unknown[]) => unknown)(...args) });
    } catch (error) {
      respond({ id, error: String(error) });
    }
  });
  process.once("disconnect", () => process.exit());
}
