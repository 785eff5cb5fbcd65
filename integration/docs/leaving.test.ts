import { once } from "node:events";
import { mkdirSync, readFileSync, writeFileSync } from "node:fs";
import { Agent, request } from "node:http";
import { connect } from "node:net";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { examplesIn } from "../../scripts/lib/examples.ts";
import { REPOSITORY } from "../../scripts/lib/workspace.ts";
import { freePort } from "../harness/ports.ts";
import type { NodeProcess } from "../harness/processes/node-process.ts";
import { startProgram } from "../harness/processes/start-program.ts";

/** Runs the example of the section on the shutdown. @param more code that runs after it */
async function start(more = ""): Promise<{ program: NodeProcess; http: number }> {
  const page = readFileSync(join(REPOSITORY, "docs/production/deploys.md"), "utf8");
  const [port, http] = [await freePort(), await freePort()];
  const example = examplesIn(page).find(({ code }) => code.includes("gracefulShutdown(starting"));
  const code = (example?.code ?? "")
    .replace(
      'start("orders")',
      `start("orders", (settings) => { settings.node.port = ${port}; settings.onDown.delayMs = 0; })`,
    )
    .replace("listen(8080)", `listen(${http}, "127.0.0.1")`)
    .replace("graceMs: 30_000", "$&, drainMs: 100")
    .replace("managementServer(await starting)", "managementServer(system, { port: 0 })")
    .replace("await managementServer", "const system = await starting;\n$&")
    .concat(`\n${more}\nserver.on("listening", () => console.log("listens"));`);
  for (const text of [port, http, "drainMs", "port: 0"]) expect(code).toContain(String(text));
  const folder = join(REPOSITORY, "integration/.cache/guide");
  mkdirSync(folder, { recursive: true });
  const file = join(folder, "leaving.mts");
  writeFileSync(file, code);
  const program = startProgram(file);
  expect(await program.nextLine()).toBe("listens");
  return { program, http };
}

/** Accepts WebSockets as a library does: the HTTP server no longer manages their connections. */
const UPGRADES = `server.on("upgrade", (_, socket) => socket.write("HTTP/1.1 101 Switching Protocols\\r\\n\\r\\n"));`;
const UPGRADE = "GET / HTTP/1.1\r\nHost: a\r\nConnection: Upgrade\r\nUpgrade: websocket\r\n\r\n";

/** Opens a connection that sends the text, and never closes. */
function open(port: number, text: string) {
  const socket = connect({ host: "127.0.0.1", port, allowHalfOpen: true }).on("error", () => {});
  onTestFinished(() => void socket.destroy());
  socket.write(text);
  return socket;
}

it("the program of the leaving page exits after SIGTERM, even if a client keeps its connection open", async () => {
  const { program, http } = await start();
  const agent = new Agent({ keepAlive: true });
  const answer = await new Promise<string>((resolve, reject) => {
    const asked = request({ agent, host: "127.0.0.1", port: http }, (response) => {
      response.setEncoding("utf8").on("data", resolve);
    });
    asked.on("error", reject).end();
  });
  expect(answer).toBe("Hello\n");
  expect(await program.kill("SIGTERM")).toEqual({ code: 0, signal: null });
  agent.destroy();
});

it("the program of the leaving page exits after SIGTERM, even if clients have stopped sending", async () => {
  const { program, http } = await start(UPGRADES);
  open(http, "");
  open(http, "GET / HT");
  await once(open(http, UPGRADE), "data");
  expect(await program.kill("SIGTERM")).toEqual({ code: 0, signal: null });
});

it("the program of the leaving page exits when its node is downed, even if a WebSocket is open", async () => {
  const { program, http } = await start(
    `${UPGRADES} server.on("upgrade", () => system.cluster.down(system.cluster.self));`,
  );
  open(http, UPGRADE);
  expect(await program.exited).toEqual({ code: 1, signal: null });
});
