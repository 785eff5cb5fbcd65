/** The program of each child process: imports the module that its argument names, and calls its exported functions. */

/** Without a name, it asks for the processor time of the process. */
export interface Request {
  readonly id: number;
  readonly name: string | undefined;
  readonly args: readonly unknown[];
}

export interface Response {
  readonly id: number;
  readonly result: unknown;
}

// A normal exit lets Node.js write the profiles of `--cpu-prof` and `--heap-prof`.
process.on("disconnect", () => process.exit(0));

const exported = await import(process.argv[2] as string);

// An error ends the process with its stack trace, which fails the call in the parent.
process.on("message", async ({ id, name, args }: Request) => {
  const result = name === undefined ? process.cpuUsage() : await exported[name](...args);
  process.send?.({ id, result } satisfies Response);
});
