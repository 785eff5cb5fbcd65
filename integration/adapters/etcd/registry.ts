import { readFile } from "node:fs/promises";
import { type EtcdDiscoveryOptions, etcdDiscovery } from "@rollcall/etcd";
import type { Access, Account, Registry, RegistryServer, ServerOptions } from "../../harness/registries/registry.ts";
import { RunningRegistry } from "../../harness/registries/running-registry.ts";
import { http2Requests } from "../../harness/request-counters.ts";
import { EtcdServer } from "../../harness/servers/etcd.ts";
import type { Program } from "../../harness/servers/find-program.ts";
import { EtcdClient } from "./etcd-client.ts";

const ROOT = { username: "root", password: "root-of-a-test" };
const TTL_MS = 5_000;
/** The shortest interval that a server allows by default, in milliseconds. */
const KEEP_ALIVE_MS = 5_000;
const REQUEST_TIMEOUT_MS = 5_000;

/** The host name in its certificate, which contains no address. */
const NAMED = { "grpc.ssl_target_name_override": "localhost" };

/** A version of etcd, for the suites that all registries share. */
export function etcdRegistry(name: string, program: Program): Registry {
  return {
    name,
    create: (options) => etcdDiscovery(options as EtcdDiscoveryOptions),
    module: "@rollcall/etcd",
    factory: "etcdDiscovery",
    start: (options) => RunningEtcd.start(program, options),
    counter: http2Requests,
    noticeMs: KEEP_ALIVE_MS + REQUEST_TIMEOUT_MS + 1_000,
    recoveryMs: 5_000,
    // etcd checks twice a second for expired leases, in steps of whole seconds.
    expiryMs: TTL_MS + 3_000,
    remembers: true,
    permissions: {
      lookup: /permission read .*rollcall\/orders\//,
      announce: /permission readwrite .*rollcall\/orders\//,
    },
  };
}

class RunningEtcd extends RunningRegistry implements RegistryServer {
  readonly #server: EtcdServer;
  readonly #client: EtcdClient;
  readonly #isSecure: boolean;
  readonly #full = { name: "full", secret: "first-secret-of-full" };

  private constructor(server: EtcdServer, client: EtcdClient, isSecure: boolean) {
    super(server.port, server.process, client);
    this.#server = server;
    this.#client = client;
    this.#isSecure = isSecure;
  }

  static async start(program: Program, { accounts = false, tls }: ServerOptions): Promise<RunningEtcd> {
    const server = await EtcdServer.start(program, tls ? { tls } : {});
    const credentials = tls && { rootCertificate: await readFile(tls.ca) };
    const plain = new EtcdClient(server.port, credentials && { credentials, grpcOptions: NAMED });
    if (!accounts) return new RunningEtcd(server, plain, tls !== undefined);
    await plain.addUser("root", ROOT.password);
    await plain.etcd3.user("root").addRole("root");
    const running = new RunningEtcd(server, new EtcdClient(server.port, { auth: ROOT }), false);
    const { full, powerless } = running.accounts();
    await plain.addUser(full.name, full.secret, "rollcall/");
    await plain.addUser(powerless.name, powerless.secret);
    await plain.etcd3.auth.authEnable();
    plain.close();
    return running;
  }

  accounts() {
    return { full: { ...this.#full }, powerless: { name: "powerless", secret: "secret-of-powerless" } };
  }

  /** Existing tokens become invalid, because the users have changed. */
  async rotate(): Promise<void> {
    this.#full.secret = "second-secret-of-full";
    await this.#client.etcd3.auth.userChangePassword({ name: this.#full.name, password: this.#full.secret });
  }

  options(service: string, { port, host = "127.0.0.1", account, ca }: Access): EtcdDiscoveryOptions {
    const user = ({ name, secret }: Account) => ({ username: name, password: secret });
    return {
      service,
      url: `${this.#isSecure ? "https" : "http"}://${host}:${port}`,
      ...{ ttlMs: TTL_MS, keepAliveMs: KEEP_ALIVE_MS, timeoutMs: REQUEST_TIMEOUT_MS },
      ...(typeof account === "function" && { auth: () => user(account()) }),
      ...(typeof account === "object" && { auth: user(account) }),
      ...(ca !== undefined && { tls: { ca } }),
    };
  }

  async [Symbol.asyncDispose](): Promise<void> {
    this.#client.close();
    await this.#server[Symbol.asyncDispose]();
  }
}
