import { chmodSync, mkdtempSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { vi } from "vitest";
import { REPOSITORY } from "../../../../scripts/lib/workspace.ts";
import { type Cleanup, temporaryFolder } from "../../../harness/cleanup.ts";
import { Ethernet, Host } from "../../../harness/network/namespaces.ts";
import { Child } from "../../../harness/processes/child.ts";
import { type Postgres, PostgresServer } from "../../../harness/servers/postgres.ts";
import type { Redis } from "../../../harness/servers/redis.ts";
import { IN_TIME_MS } from "../../../harness/timeouts.ts";

/** The networks, machines and files of one test. All are removed after it. */
export class Place {
  /** In the repository, where a program finds the packages. */
  readonly folder = mkdtempSync(join(REPOSITORY, ".cache/platform-"));
  readonly #networks = new Map<string, Ethernet>();
  readonly #onEnd: Cleanup;
  readonly #redis: Redis | undefined;

  constructor(onEnd: Cleanup, redis?: Redis) {
    this.#onEnd = onEnd;
    this.#redis = redis;
    onEnd(async () => rmSync(this.folder, { recursive: true, force: true }));
  }

  /** @param addresses the address on each network, by the network's name. The interfaces are `net0`, `net1`, … */
  async host(addresses: Readonly<Record<string, string>>, gateway?: string): Promise<Host> {
    const host = await Host.create(this.#onEnd);
    for (const [name, address] of Object.entries(addresses)) await this.#attach(host, name, address);
    // The kernel can take a second to mark a link as running, and Node.js does not list it before.
    const running = async () => (await host.ip("-brief", "link")).match(/ UP /g)?.length;
    await vi.waitUntil(async () => (await running()) === Object.keys(addresses).length, IN_TIME_MS);
    if (gateway !== undefined) await host.ip("route", "add", "default", "via", gateway);
    return host;
  }

  async #attach(host: Host, name: string, address: string): Promise<void> {
    const network = this.#networks.get(name) ?? (await Ethernet.create(this.#onEnd));
    this.#networks.set(name, network);
    await host.attach(network, address);
  }

  /** Starts PostgreSQL on a machine of its own. @returns its URL */
  async postgres(postgres: Postgres, network: string, address: string): Promise<string> {
    const { prefix } = await this.host({ [network]: address });
    const folder = temporaryFolder("platform", this.#onEnd);
    const rules = join(folder, "pg_hba.conf");
    writeFileSync(rules, "host all all samenet scram-sha-256\n");
    // The server runs as another user.
    for (const path of [folder, rules]) chmodSync(path, 0o755);
    const [ip = ""] = address.split("/");
    const server = await PostgresServer.start(postgres, { listen_addresses: ip, hba_file: rules }, undefined, prefix);
    this.#onEnd(() => server[Symbol.asyncDispose]());
    return server.url().replace("127.0.0.1", ip);
  }

  async redis(host: Host): Promise<void> {
    const { programs, env } = this.#redis as Redis;
    const options = ["--protected-mode", "no", "--save", "", "--dir", this.folder];
    const server = new Child([programs.server, ...options], { ...host.processOptions, env });
    await server.line((line) => line.includes("Ready to accept"));
  }
}
