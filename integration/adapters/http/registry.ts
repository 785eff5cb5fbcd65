import { mkdirSync, mkdtempSync, renameSync, rmSync, utimesSync, writeFileSync } from "node:fs";
import { tmpdir } from "node:os";
import { join } from "node:path";
import type { ServiceInstance } from "@rollcall/core";
import { type ExecDiscoveryOptions, execDiscovery } from "@rollcall/exec";
import { type HttpDiscoveryOptions, httpDiscovery } from "@rollcall/http";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { freePort } from "../../harness/ports.ts";
import type { Access, Account, Registry, RegistryServer, ServerOptions } from "../../harness/registries/registry.ts";
import { http1Requests } from "../../harness/request-counters.ts";
import { findNginx, type Nginx, startNginx } from "../../harness/servers/http/nginx.ts";
import type { ServerProcess } from "../../harness/servers/server-process.ts";

export const nginx = await findServer("nginx", findNginx);

const POLL_MS = 500;
/** Long enough for a machine that runs twenty such tests at the same time. */
const TIMEOUT_MS = 3_500;
const POWERLESS = { name: "powerless", secret: "secret-of-powerless" };

type OptionsOf = (url: string, access: Access) => object;

const httpOptions: OptionsOf = (url, { account, ca }) => {
  const headersOf = ({ secret }: Account) => ({ "x-token": secret });
  const headers = typeof account === "function" ? () => headersOf(account()) : account && headersOf(account);
  return { url, headers, tls: ca && { ca }, pollMs: POLL_MS, timeoutMs: TIMEOUT_MS };
};

const curlOptions: OptionsOf = (url) => {
  const command = ["curl", "-qsSfg", "--noproxy", "*", "-w", "%{onerror}%{stderr}%{url}", url];
  return { command, format: "json", pollMs: POLL_MS, timeoutMs: TIMEOUT_MS };
};

/** Files that nginx serves, one for each service. It reads the valid tokens from the names of files. */
export class ListServer implements RegistryServer {
  readonly port: number;
  readonly #process: ServerProcess;
  readonly #folder: string;
  readonly #optionsOf: OptionsOf;
  readonly #entries = new Map<string, readonly ServiceInstance[]>();
  #version = 0;
  #secret = "first-secret-of-full";

  private constructor(port: number, process: ServerProcess, folder: string, optionsOf: OptionsOf) {
    this.port = port;
    this.#process = process;
    this.#folder = folder;
    this.#optionsOf = optionsOf;
  }

  static async start(program: Nginx, { accounts, tls }: ServerOptions, optionsOf = httpOptions): Promise<ListServer> {
    const [port, folder] = [await freePort(), mkdtempSync(join(tmpdir(), "rollcall-lists-"))];
    const certificate = tls && `ssl_certificate ${tls.certificate}; ssl_certificate_key ${tls.key};`;
    const checks = `if ($http_x_token = ${POWERLESS.secret}) { return 403; }
      if (!-f $document_root/tokens/$http_x_token) { return 401; }`;
    const config = `server { listen 127.0.0.1:${port} ${tls ? "ssl" : ""}; root ${folder}; log_not_found off;
      ${certificate ?? ""} ${accounts ? checks : ""} try_files $uri /empty =500; }`;
    const server = new ListServer(port, await startNginx(program, port, config), folder, optionsOf);
    mkdirSync(join(folder, "tokens"));
    writeFileSync(join(folder, "tokens", server.#secret), "");
    writeFileSync(join(folder, "empty"), "[]");
    return server;
  }

  kill = () => this.#process.kill();
  start = () => this.#process.start();
  pause = () => this.#process.pause();
  resume = () => this.#process.resume();
  accounts = () => ({ full: { name: "full", secret: this.#secret }, powerless: POWERLESS });
  ids = async (service: string) => this.entries(service).flatMap(({ id }) => id ?? []);

  options(service: string, access: Access): object {
    const { ca, host = "127.0.0.1", port } = access;
    return this.#optionsOf(`${ca ? "https" : "http"}://${host}:${port}/${service}`, access);
  }

  entries(service: string): readonly ServiceInstance[] {
    return this.#entries.get(service) ?? [];
  }

  write(service: string, entries: readonly ServiceInstance[]): void {
    const file = join(this.#folder, service);
    this.#entries.set(service, entries);
    writeFileSync(`${file}.new`, JSON.stringify(entries));
    // The ETag of nginx has the time in seconds.
    utimesSync(`${file}.new`, ++this.#version, this.#version);
    renameSync(`${file}.new`, file);
  }

  async put(service: string, instances: readonly ServiceInstance[]): Promise<void> {
    this.write(service, [...this.#without(service, instances), ...instances]);
  }

  async remove(service: string, instances: readonly ServiceInstance[]): Promise<void> {
    this.write(service, this.#without(service, instances));
  }

  async rotate(): Promise<void> {
    const tokens = join(this.#folder, "tokens");
    renameSync(join(tokens, this.#secret), join(tokens, "second-secret-of-full"));
    this.#secret = "second-secret-of-full";
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await this.#process[Symbol.asyncDispose]();
    rmSync(this.#folder, { recursive: true });
  }

  #without(service: string, instances: readonly ServiceInstance[]): ServiceInstance[] {
    const gone = new Set(instances.map(({ host, port }) => `${host} ${port}`));
    return this.entries(service).filter(({ host, port }) => !gone.has(`${host} ${port}`));
  }
}

/** The two adapters that can read a list from nginx, for the suites that all registries share. */
export function listRegistries(
  program: Nginx,
): readonly (Registry & { start(options: ServerOptions): Promise<ListServer> })[] {
  const shared = {
    counter: http1Requests,
    noticeMs: POLL_MS + TIMEOUT_MS + 1_000,
    recoveryMs: POLL_MS + TIMEOUT_MS + 1_000,
    expiryMs: 2 * POLL_MS,
    remembers: true,
    permissions: { lookup: /403.*read the URL/s, announce: /$^/ },
  };
  const announce = "the adapter only reads";
  return [
    {
      ...shared,
      name: "a list on nginx",
      create: (options) => httpDiscovery(options as HttpDiscoveryOptions),
      module: "@rollcall/http",
      factory: "httpDiscovery",
      start: (options) => ListServer.start(program, options),
      without: { announce },
    },
    {
      ...shared,
      name: "a list that curl prints",
      create: (options) => execDiscovery(options as ExecDiscoveryOptions),
      module: "@rollcall/exec",
      factory: "execDiscovery",
      start: (options) => ListServer.start(program, options, curlOptions),
      without: { announce, accounts: "the program logs in", tls: "the program connects" },
    },
  ];
}
