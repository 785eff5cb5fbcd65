import { mkdir, readFile, rename, writeFile } from "node:fs/promises";
import { join } from "node:path";
import { setTimeout as pause } from "node:timers/promises";
import { type Document, MongoClient } from "mongodb";
import { freePort } from "../ports.ts";
import { until } from "../until.ts";
import { findProgram, type Program } from "./find-program.ts";
import { cached } from "./install/cache.ts";
import { run, which } from "./run.ts";
import { ServerProcess } from "./server-process.ts";

const PACKAGE = "mongodb=8.0.23";
const CLOSE_MS = 1_000;
export const ROOT = { name: "root", secret: "secret-of-root" };

/** @throws Error if MongoDB is not available, with the reason */
export function findMongodb(): Promise<Program> {
  return find("mongod", PACKAGE.replace("=", "-"));
}

/** The router of a sharded cluster. @throws Error if it is not available, with the reason */
export function findMongos(): Promise<Program> {
  return find("mongos", PACKAGE.replace("=", "-router-"));
}

async function find(program: string, folder: string): Promise<Program> {
  if (which(program) !== undefined) return findProgram({ program, versionArguments: ["--version"] });
  const path = join(await cached(folder, (root, work) => install(program, root, work)), "bin", program);
  return { path, description: `${(await run([path, "--version"])).split("\n")[0]}, ${path}` };
}

/** The program finds its libraries beside its own folder. */
async function install(program: string, root: string, work: string): Promise<void> {
  const micromamba = which("micromamba");
  if (micromamba === undefined) throw new Error(`there is no micromamba on the path to fetch ${PACKAGE}`);
  const places = ["--root-prefix", work, "--prefix", join(work, "environment")];
  await run([micromamba, "create", "--yes", "--override-channels", "-c", "conda-forge", ...places, PACKAGE]);
  await mkdir(join(root, "bin"));
  for (const part of [`bin/${program}`, "lib"]) await rename(join(work, "environment", part), join(root, part));
}

export interface MongodbServerOptions {
  /** Requires credentials, and creates {@link ROOT}. */
  readonly accounts?: boolean | undefined;
  /** Requires TLS, with these PEM files. */
  readonly tls?: { readonly ca: string; readonly certificate: string; readonly key: string } | undefined;
  readonly replicaSet?: string;
  readonly isConfigServer?: boolean;
  /** For `mongos`: the config servers, as `set/host:port`. */
  readonly configDb?: string;
  /** A network namespace instead of loopback. */
  readonly machine?: { readonly prefix: readonly [string, ...string[]]; readonly address: string } | undefined;
}

/** One `mongod` or `mongos` with fail points. */
export class MongodbServer implements AsyncDisposable {
  readonly port: number;
  /** `host:port`. */
  readonly address: string;
  readonly process: ServerProcess;
  /** Connected to this server alone, with all rights. */
  readonly client: MongoClient;

  private constructor(port: number, address: string, process: ServerProcess, client: MongoClient) {
    this.port = port;
    this.address = address;
    this.process = process;
    this.client = client;
  }

  static async start({ path }: Program, options: MongodbServerOptions = {}): Promise<MongodbServer> {
    const { accounts, configDb, isConfigServer, machine, replicaSet, tls } = options;
    const [host, port] = [machine?.address ?? "127.0.0.1", await freePort()];
    let own = `${host}:${port}`;
    const process = await ServerProcess.start("mongodb", async (folder) => {
      // A Unix socket can be reached from every network namespace.
      if (machine) own = encodeURIComponent(join(folder, `mongodb-${port}.sock`));
      const pem = join(folder, "server.pem");
      if (tls) await writeFile(pem, `${await readFile(tls.certificate)}\n${await readFile(tls.key)}`);
      const flags = [
        ...(configDb ? [`--configdb=${configDb}`] : [`--dbpath=${folder}`, "--wiredTigerCacheSizeGB=0.25"]),
        ...(isConfigServer ? ["--configsvr"] : []),
        ...[`--port=${port}`, `--bind_ip=${host}`, `--unixSocketPrefix=${folder}`],
        ...["--quiet", "--setParameter=diagnosticDataCollectionEnabled=false"],
        "--setParameter=enableTestCommands=true",
        ...(accounts ? ["--auth"] : []),
        ...(replicaSet ? [`--replSet=${replicaSet}`, "--oplogSize=500"] : []),
        ...(tls ? ["--tlsMode=requireTLS", `--tlsCertificateKeyFile=${pem}`, `--tlsCAFile=${tls.ca}`] : []),
        ...(tls ? ["--tlsAllowConnectionsWithoutCertificates"] : []),
      ];
      return {
        command: machine ? [...machine.prefix, path, ...flags] : [path, ...flags],
        needsOwnSession: true,
        ready: (child) => child.line((line) => line.includes("Waiting for connections")),
      };
    });
    const settings = { directConnection: true, ...(tls && { tls: true, tlsCAFile: tls.ca }) };
    if (accounts) {
      const first = new MongoClient(`mongodb://${own}`, settings);
      const user = { createUser: ROOT.name, pwd: ROOT.secret, roles: ["root"] };
      await first
        .db("admin")
        .command(user)
        .finally(() => first.close());
    }
    const client = new MongoClient(`mongodb://${accounts ? `${ROOT.name}:${ROOT.secret}@` : ""}${own}`, settings);
    return new MongodbServer(port, `${host}:${port}`, process, client);
  }

  admin(command: Document): Promise<Document> {
    return this.client.db("admin").command(command);
  }

  /** Equivalent to `kill -9`, and a start with the same data. */
  async restart(): Promise<void> {
    await this.process.kill();
    await this.process.start();
  }

  async [Symbol.asyncDispose](): Promise<void> {
    // Without its server, the client would try for minutes to end its sessions.
    await Promise.race([this.client.close(), pause(CLOSE_MS, undefined, { ref: false })]);
    // A member of a replica set would take 15 s to end gracefully.
    await this.process.kill();
    await this.process[Symbol.asyncDispose]();
  }
}

/** Three members, which elect a new primary after two seconds. */
export class ReplicaSet implements AsyncDisposable {
  readonly members: readonly MongodbServer[];

  private constructor(members: readonly MongodbServer[]) {
    this.members = members;
  }

  /** @param config further fields of the configuration */
  static async start(program: Program, machine?: MongodbServerOptions["machine"], config = {}): Promise<ReplicaSet> {
    const starts = [1, 2, 3].map(() => MongodbServer.start(program, { replicaSet: "set", machine }));
    const set = new ReplicaSet(await Promise.all(starts));
    const members = set.members.map(({ address }, _id) => ({ _id, host: address }));
    const settings = { electionTimeoutMillis: 2_000, heartbeatIntervalMillis: 500 };
    await set.members[0]?.admin({ replSetInitiate: { _id: "set", members, settings, ...config } });
    const primary = await set.primary();
    await primary.client.db("ready").command({ insert: "ready", documents: [{}], writeConcern: { w: 3 } });
    return set;
  }

  url(database: string, parameters = ""): string {
    return `mongodb://${this.members.map(({ address }) => address).join(",")}/${database}?replicaSet=set${parameters}`;
  }

  /** Waits until one of these members takes writes. All of them have to run. */
  async primary(among = this.members): Promise<MongodbServer> {
    let found: MongodbServer | undefined;
    const isElected = async () => {
      // The first request after a restart can get a closed connection.
      const hellos = await Promise.all(among.map((member) => member.admin({ hello: 1 }).catch(() => undefined)));
      found = among.find((_, at) => hellos[at]?.isWritablePrimary);
      return found !== undefined;
    };
    await until(isElected, "the replica set has a primary");
    return found as MongodbServer;
  }

  /** Runs `during` while the secondaries vote for their primary, but copy nothing from it. */
  async withoutReplication(during: () => Promise<void>): Promise<void> {
    const primary = await this.primary();
    const secondaries = this.members.filter((member) => member !== primary);
    const set = (mode: string) =>
      Promise.all(secondaries.map((member) => member.admin({ configureFailPoint: "stopReplProducer", mode })));
    await set("alwaysOn");
    // biome-ignore lint/nursery/noMisusedPromises: `finally` waits for the promise that its callback returns
    await during().finally(() => set("off"));
  }

  async [Symbol.asyncDispose](): Promise<void> {
    await Promise.all(this.members.map((member) => member[Symbol.asyncDispose]()));
  }
}
