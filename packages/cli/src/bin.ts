#!/usr/bin/env node
import { overviewFor } from "./command-line/overview.js";
import { COMMANDS } from "./commands.js";

// The reader closed the pipe, as `| head` does. Exit as a process that SIGPIPE ended.
const SIGPIPE_EXIT_CODE = 141;
process.stdout.on("error", (error: NodeJS.ErrnoException) => {
  if (error.code === "EPIPE") process.exit(SIGPIPE_EXIT_CODE);
  console.error(`rollcall: cannot write the output: ${error.message}`);
  process.exit(1);
});

const args = process.argv.slice(2);
const overview = overviewFor(args[0], COMMANDS);
if (overview !== undefined) process.stdout.write(overview);
else {
  // On an old Node.js, core throws an error that says what to install.
  await import("@rollcall/core").catch((error: Error) => {
    console.error(`rollcall: ${error.message}`);
    process.exit(1);
  });
  const { runProgram } = await import("./program.js");
  // Not process.exit(), which would cut off output to a pipe and hide handles that were left open.
  process.exitCode = await runProgram(args, process);
}
