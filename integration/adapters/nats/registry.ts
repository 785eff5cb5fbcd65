import { readFile } from "node:fs/promises";
import { type NatsDiscoveryOptions, natsDiscovery } from "@rollcall/nats";
import type { Access, Registry, RegistryServer, ServerOptions } from "../../harness/registries/registry.ts";
import { RunningRegistry } from "../../harness/registries/running-registry.ts";
import { natsRequests } from "../../harness/request-counters.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { NatsServer } from "../../harness/servers/nats.ts";
import { NatsPeers } from "./nats-peers.ts";

/** The account of the other instances, whose password is not rotated. */
export const PEERS = { name: "peers", password: "secret-of-peers" };
const TTL_MS = 5_000;
/** Long enough for a machine that runs twenty such tests at the same time. */
const ANSWER_TIMEOUT_MS = 5_000;
const SETTLE_MS = 500;
/** How long a subscription accepts silence, in milliseconds. */
const SILENCE_MS = 10_000;

/** A version of the NATS server, for the suites that all registries share. */
export function natsRegistry(name: string, program: Program): Registry {
  return {
    name,
    create: (options) => natsDiscovery(options as NatsDiscoveryOptions),
    module: "@rollcall/nats",
    factory: "natsDiscovery",
    start: (options) => RunningNats.start(program, options),
    counter: natsRequests,
    noticeMs: SILENCE_MS + ANSWER_TIMEOUT_MS + 1_500,
    recoveryMs: 5_000,
    expiryMs: TTL_MS + ANSWER_TIMEOUT_MS + 2_000,
    // The server stores nothing, but reconnected instances announce themselves again.
    remembers: true,
    permissions: {
      lookup: /subscribe to "rollcall\.orders\.alive".*publish and subscribe to "rollcall\.orders\.>"/,
      announce: /subscribe to "rollcall\.orders\.who".*publish and subscribe to "rollcall\.orders\.>"/,
    },
  };
}

class RunningNats extends RunningRegistry implements RegistryServer {
  readonly #server: NatsServer;
  readonly #peers: NatsPeers;
  #secret = FIRST_SECRET;

  private constructor(server: NatsServer, peers: NatsPeers) {
    super(server.port, server.process, peers);
    this.#server = server;
    this.#peers = peers;
  }

  static async start(program: Program, { accounts = false, tls }: ServerOptions): Promise<RunningNats> {
    const secure = tls ? `tls { cert_file: "${tls.certificate}", key_file: "${tls.key}" }` : "";
    const server = await NatsServer.start(program, accounts ? authorization(FIRST_SECRET) : secure);
    const user = accounts && { user: PEERS };
    const peers = new NatsPeers({ port: server.port, ...user, ...(tls && { ca: await readFile(tls.ca, "utf8") }) });
    await peers.ready();
    return new RunningNats(server, peers);
  }

  override async start(): Promise<void> {
    await super.start();
    await this.#peers.ready();
  }

  accounts() {
    return {
      full: { name: "full", secret: this.#secret },
      powerless: { name: "powerless", secret: SECRET_OF_POWERLESS },
    };
  }

  async rotate(): Promise<void> {
    this.#secret = "second-secret-of-full";
    await this.#server.configure(authorization(this.#secret));
  }

  options(service: string, { port, host = "127.0.0.1", account, ca }: Access): NatsDiscoveryOptions {
    const times = { ttlMs: TTL_MS, timeoutMs: ANSWER_TIMEOUT_MS, settleMs: SETTLE_MS };
    const shared = { service, url: `${host}:${port}`, ...times };
    const tls = ca === undefined ? {} : { tls: { ca } };
    if (account === undefined) return { ...shared, ...tls };
    const { name, secret } = typeof account === "function" ? account() : account;
    const pass = typeof account === "function" ? () => account().secret : secret;
    return { ...shared, ...tls, auth: { user: name, pass } };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#peers.close();
    await this.#server[Symbol.asyncDispose]();
  }
}

const FIRST_SECRET = "first-secret-of-full";
const SECRET_OF_POWERLESS = "secret-of-powerless";

function authorization(secretOfFull: string): string {
  const user = (name: string, password: string, allowed: string) =>
    `{ user: "${name}", password: "${password}", permissions: { publish: ${allowed}, subscribe: ${allowed} } }`;
  return `authorization { users: [
    ${user(PEERS.name, PEERS.password, '"rollcall.>"')}
    ${user("full", secretOfFull, '"rollcall.orders.>"')}
    ${user("powerless", SECRET_OF_POWERLESS, '{ deny: ">" }')}
  ] }`;
}
