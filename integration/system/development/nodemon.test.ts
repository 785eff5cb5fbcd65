import { fileURLToPath } from "node:url";
import { describe, expect, it } from "vitest";
import { startProgram } from "../../harness/processes/start-program.ts";

const PROGRAM = fileURLToPath(new URL("programs/signalled.ts", import.meta.url));

describe.skipIf(process.platform === "win32")("SIGUSR2, with which nodemon restarts a program,", () => {
  it("lets the node leave", async () => {
    const program = startProgram(PROGRAM);
    expect(await program.exited).toEqual({ code: 0, signal: null });
    expect(program.stdout).toBe("left\n");
  });

  it("is left to another listener, which may end the process only if it is alone", async () => {
    const program = startProgram(PROGRAM, { args: ["other-listener"] });
    expect(await program.exited).toEqual({ code: null, signal: "SIGUSR2" });
  });
});
