import { fork } from "node:child_process";
import { randomInt } from "node:crypto";
import { once } from "node:events";
import { mkdtempSync, writeFileSync } from "node:fs";
import { type AddressInfo, createServer, type Server } from "node:net";
import { tmpdir } from "node:os";
import { join } from "node:path";
import { fileURLToPath } from "node:url";
import { onPath } from "./launch.js";
import { type RegistryName, type RegistryServer, registryKind } from "./registries.js";

/** Below the ephemeral ports: the system could give one of those to a connection before the server binds it. */
const LEAST_PORT = 10_000;
const MOST_PORT = 32_000;

/** The argument of `registry-keeper.js`. */
export interface KeptServers {
  /** In start order. */
  readonly servers: readonly { readonly program: string; readonly args: readonly string[] }[];
  /** The keeper removes this folder at the end. */
  readonly folder: string;
}

/** Sent when all servers have ended, with the latest output of the one that ended first. */
export interface KeeperReport {
  readonly kind: "over";
  readonly output: string;
}

/** A registry that the demo started. It also stops when this process ends. */
export interface RunningRegistry {
  readonly url: string;
  /** The server's latest output, if it ended by itself. */
  readonly failure: string | undefined;
  /** Resolves when the registry has ended and its folder is removed. Idempotent. */
  stop(): Promise<void>;
}

/** @throws Error that says where to get the program if it is missing */
export async function startRegistry(name: RegistryName): Promise<RunningRegistry> {
  const kind = registryKind(name);
  const { backend } = kind;
  const other = "startedOnly" in kind.address ? "" : ", or use a running one with --url";
  // First, so that a missing program leaves no folder behind.
  const program = findProgram(kind, other);
  const before = backend && findProgram(backend, "");
  const ports = await freePorts(kind.ports);
  const folder = mkdtempSync(join(tmpdir(), "rollcall-demo-"));
  for (const [file, text] of Object.entries(kind.files?.(folder, ports) ?? {})) writeFileSync(join(folder, file), text);
  const servers = [
    ...(backend && before ? [{ program: before, args: backend.arguments(folder, ports.slice(1)) }] : []),
    { program, args: kind.arguments(folder, ports) },
  ];
  const kept: KeptServers = { servers, folder };
  const keeper = fork(fileURLToPath(new URL("./registry-keeper.js", import.meta.url)), [JSON.stringify(kept)], {
    execArgv: [],
    stdio: ["ignore", "ignore", "ignore", "ipc"],
  });
  let failure: string | undefined;
  keeper.on("message", ({ output }: KeeperReport) => {
    failure = output;
  });
  const ended = once(keeper, "exit");
  return {
    url: kind.url(ports[0] as number, folder),
    get failure() {
      return failure;
    },
    async stop() {
      if (keeper.connected) keeper.disconnect();
      await ended;
    },
  };
}

function findProgram({ program, advice }: RegistryServer, other: string): string {
  const path = onPath(program);
  if (path !== undefined) return path;
  throw new Error(`The program ${program} is not on PATH. Install it (${advice})${other}.`);
}

/** The ports differ, because all of them are bound before any is released. */
async function freePorts(count: number): Promise<number[]> {
  const servers: Server[] = [];
  while (servers.length < count) {
    const server = createServer();
    const port = LEAST_PORT + randomInt(MOST_PORT - LEAST_PORT);
    if (await listens(server, port)) servers.push(server);
  }
  const ports = servers.map((server) => (server.address() as AddressInfo).port);
  await Promise.all(servers.map((server) => once(server.close(), "close")));
  return ports;
}

async function listens(server: Server, port: number): Promise<boolean> {
  try {
    await once(server.listen(port, "127.0.0.1"), "listening");
    return true;
  } catch {
    return false;
  }
}
