import { createServer, type RequestListener } from "node:http";
import type { AddressInfo } from "node:net";
import { ClusterSystem } from "@rollcall/cluster";
import { inMemoryDiscovery } from "@rollcall/core";
import { type ManagementServerOptions, managementServer } from "@rollcall/management";
import { onTestFinished, vi } from "vitest";
import { EventLoopDelay } from "../../../management/src/metrics/event-loop-delay.js";
import { runProgram } from "../../src/program.js";
import { MemoryTerminal } from "./memory-terminal.js";

export const TOKEN = "0123456789abcdef-token";
export const READ_TOKEN = "0123456789abcdef-reads";

/** A cluster of nodes in this process, each with a management. */
export async function startCluster(size: number, options: ManagementServerOptions = {}) {
  // On a busy machine, the real delay would be a finding, and change the exit codes of the commands.
  const delay = vi.spyOn(EventLoopDelay.prototype, "read").mockReturnValue({ quantiles: {}, sum: 0, count: 0 });
  onTestFinished(() => delay.mockRestore());
  const systems: ClusterSystem[] = [];
  const urls: string[] = [];
  while (systems.length < size) {
    const contacts = systems.map(({ cluster }) => cluster.self.address);
    const system = await ClusterSystem.start("orders", (settings) => {
      settings.node.port = 0;
      settings.leadership.minimumMembers = 1;
      settings.discovery = inMemoryDiscovery(contacts);
      settings.announce = false;
    });
    onTestFinished(() => system.shutdown());
    const { url } = await managementServer(system, { port: 0, token: TOKEN, readToken: READ_TOKEN, ...options });
    systems.push(system);
    urls.push(url);
  }
  await Promise.all(systems.map(({ cluster }) => cluster.waitFor({ atLeast: size })));
  return { systems, urls } as { systems: [ClusterSystem, ...ClusterSystem[]]; urls: [string, ...string[]] };
}

/** A server that is no management. Returns its URL. */
export async function startServer(listener: RequestListener): Promise<string> {
  const server = createServer(listener);
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  onTestFinished(() => {
    server.close();
    server.closeAllConnections();
  });
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
}

/** An address on which no server listens. */
export async function unusedAddress(): Promise<string> {
  const server = createServer();
  await new Promise<void>((resolve) => server.listen(0, "127.0.0.1", resolve));
  const { port } = server.address() as AddressInfo;
  await new Promise((resolve) => server.close(resolve));
  return `127.0.0.1:${port}`;
}

/** Runs the command, and returns its exit code and output. */
export async function rollcall(args: readonly string[], terminal = new MemoryTerminal()) {
  const code = await runProgram(args, terminal);
  return { code, out: terminal.out, err: terminal.err };
}

/** A terminal whose commands know the token. */
export function withToken(text = TOKEN): MemoryTerminal {
  const terminal = new MemoryTerminal();
  terminal.env.ROLLCALL_TOKEN = text;
  return terminal;
}

/** A terminal whose commands know only the read token. */
export function withReadToken(): MemoryTerminal {
  const terminal = new MemoryTerminal();
  terminal.env.ROLLCALL_READ_TOKEN = READ_TOKEN;
  return terminal;
}
