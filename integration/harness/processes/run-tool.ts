import { startProgram } from "./start-program.ts";

/** Runs a Node.js program to its end. @param interruptAt sends SIGINT once the output matches */
export async function runTool(program: string, args: readonly string[], interruptAt?: RegExp) {
  const tool = startProgram(program, { args, flags: ["--disable-warning=ExperimentalWarning"] });
  if (interruptAt) {
    await tool.waitFor(`it prints ${interruptAt}`, () => interruptAt.test(tool.stdout));
    tool.signal("SIGINT");
  }
  const { code } = await tool.exited;
  return { code, stdout: tool.stdout, stderr: tool.stderr };
}
