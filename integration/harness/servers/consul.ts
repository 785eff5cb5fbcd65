import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { consulConfiguration } from "../../../packages/cli/src/demo/registry/launch.ts";
import { freePort } from "../ports.ts";
import { type FindProgramOptions, findProgram, type Program } from "./find-program.ts";
import { answers, ServerProcess } from "./server-process.ts";

const MODULE = "github.com/hashicorp/consul";
const GO = {
  name: "consul",
  module: MODULE,
  version: "v1.22.7",
  // Consul's sources use a newer API than the required version has, because they replace it by a local folder.
  requires: [`${MODULE}/api@v1.34.1`],
};

/** @throws Error if Consul is not available, with the reason */
export function findConsul(options?: FindProgramOptions): Promise<Program> {
  return findProgram({ program: "consul", versionArguments: ["version"], go: GO }, options);
}

export interface ConsulOptions {
  /** Deny all requests without a permission. This token has all permissions. */
  readonly managementToken?: string;
  /** Whether the agent lacks a token of its own. Default: it has the management token. */
  readonly lacksAgentToken?: boolean;
  /** Only use HTTPS, with these PEM files. */
  readonly tls?: { readonly ca: string; readonly certificate: string; readonly key: string; readonly mutual?: boolean };
  /** Store data on disk, so that a restart keeps it. Default: in memory, as with `-dev`. */
  readonly remembers?: boolean;
  /** Serve DNS on this port, with all permissions. Default: no DNS. */
  readonly dnsPort?: number;
}

/** A Consul agent on this machine that is also the only server. */
export class ConsulServer implements AsyncDisposable {
  readonly process: ServerProcess;
  /** The port of the HTTP API. */
  readonly port: number;
  readonly url: string;

  private constructor(process: ServerProcess, port: number, url: string) {
    this.process = process;
    this.port = port;
    this.url = url;
  }

  static async start(program: Program, options: ConsulOptions = {}): Promise<ConsulServer> {
    const port = await freePort();
    const server = await freePort();
    const serf = await freePort();
    const { tls, managementToken, remembers = false } = options;
    const url = `${tls ? "https" : "http"}://127.0.0.1:${port}`;
    const process = await ServerProcess.start("consul", async (folder) => {
      const config = join(folder, "config.json");
      await writeFile(config, JSON.stringify(configFor(options, { port, server, serf })));
      const mode = remembers ? ["-server", "-bootstrap-expect=1", `-data-dir=${join(folder, "data")}`] : ["-dev"];
      return {
        command: [program.path, "agent", ...mode, "-node=agent-1", `-config-file=${config}`],
        ready: async (child, signal) => {
          if (tls) await child.find((line) => line.includes("Synced node info"), 0);
          else await answers(() => isReady(url, managementToken, signal), signal);
        },
      };
    });
    return new ConsulServer(process, port, url);
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]();
  }
}

/** The agent has a leader, is registered, and knows its tokens. */
async function isReady(url: string, token: string | undefined, signal: AbortSignal): Promise<void> {
  const headers = token === undefined ? {} : { "x-consul-token": token };
  const response = await fetch(`${url}/v1/health/service/consul?passing`, { headers, signal });
  const entries = response.ok ? ((await response.json()) as unknown[]) : [];
  if (entries.length === 0) throw new Error("The agent is not ready");
}

interface Ports {
  readonly port: number;
  readonly server: number;
  readonly serf: number;
}

function configFor(
  { managementToken, lacksAgentToken, tls, dnsPort }: ConsulOptions,
  { port, server, serf }: Ports,
): object {
  const http = tls ? { http: -1, https: port } : { http: port, https: -1 };
  const tokens = {
    initial_management: managementToken,
    ...(!lacksAgentToken && { agent: managementToken }),
    ...(dnsPort && { dns: managementToken }),
  };
  return {
    ...consulConfiguration({ ...http, server, serf_lan: serf, ...(dnsPort && { dns: dnsPort }) }),
    log_level: "INFO",
    // The default makes the election after a restart take ten seconds.
    performance: { raft_multiplier: 1 },
    ...(managementToken === undefined ? {} : { acl: { enabled: true, default_policy: "deny", tokens } }),
    ...(tls === undefined
      ? {}
      : {
          tls: {
            https: {
              ca_file: tls.ca,
              cert_file: tls.certificate,
              key_file: tls.key,
              verify_incoming: tls.mutual ?? false,
            },
          },
        }),
  };
}
