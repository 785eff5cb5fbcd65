import { fileURLToPath } from "node:url";
import { describe, expect, it, onTestFinished } from "vitest";
import { freePort } from "../ports.ts";
import { startProgram } from "../processes/start-program.ts";
import { which } from "./run.ts";
import { answers, ServerProcess } from "./server-process.ts";

const PROGRAM = fileURLToPath(new URL("programs/counter.ts", import.meta.url));
const STARTER = fileURLToPath(new URL("programs/starter.ts", import.meta.url));

async function startCounter() {
  const port = await freePort();
  const server = await ServerProcess.start("counter", (folder) => ({
    command: [process.execPath, PROGRAM, String(port), folder],
    ready: (_child, signal) => answers(() => fetch(`http://127.0.0.1:${port}`, { signal }), signal),
  }));
  onTestFinished(() => server[Symbol.asyncDispose]());
  const count = async (withinMs = 60_000) => {
    const response = await fetch(`http://127.0.0.1:${port}`, { signal: AbortSignal.timeout(withinMs) });
    return Number(await response.text());
  };
  return { server, count };
}

describe("a server", () => {
  it("restarts after kill -9 with the same port and data", async () => {
    const { server, count } = await startCounter();
    const before = await count();
    await server.kill();
    await expect(count()).rejects.toThrow();
    await server.start();
    expect(await count()).toBeGreaterThan(before);
  });

  it("answers requests only after the end of a pause", async () => {
    const { server, count } = await startCounter();
    server.pause();
    await expect(count(200)).rejects.toThrow(/timeout/);
    const asked = count();
    server.resume();
    expect(await asked).toBeGreaterThan(0);
  });

  it("can be stopped while it is paused, and after it has ended", async () => {
    const { server } = await startCounter();
    server.pause();
    await server[Symbol.asyncDispose]();
    await server[Symbol.asyncDispose]();
  });

  it.skipIf(which("setpriv") === undefined)("ends when its parent process is killed", async () => {
    const starter = startProgram(STARTER, { args: [PROGRAM] });
    const url = await starter.line((line) => line.startsWith("http:"));
    expect((await fetch(url)).ok).toBe(true);
    await starter.kill("SIGKILL");
    await expect
      .poll(
        () =>
          fetch(url).then(
            () => "there",
            () => "gone",
          ),
        { timeout: 60_000 },
      )
      .toBe("gone");
  });

  it("causes an error with its output if it ends before it is ready", async () => {
    const starting = ServerProcess.start("counter", () => ({
      command: [process.execPath, "-e", "console.error('no such option')"],
      ready: () => new Promise(() => {}),
    }));
    await expect(starting).rejects.toThrow(/ended before it was ready\. Its output:\nno such option/);
    await expect(starting).rejects.toMatchObject({ name: "ServerStartError" });
  });
});
