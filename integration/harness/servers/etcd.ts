import { etcdArguments } from "../../../packages/cli/src/demo/registry/launch.ts";
import { freePort } from "../ports.ts";
import { type FindProgramOptions, findProgram, type Program } from "./find-program.ts";
import { builtModule } from "./install/go-tools.ts";
import { answers, ServerProcess } from "./server-process.ts";

/** `old` is an installed version or Debian's, `new` is the newest, `any` is the one that is available sooner. */
export type EtcdAge = "old" | "new" | "any";

const NEWEST = "v3.6.16";
const DEBIAN = { packages: ["etcd-server"], path: "usr/bin/etcd" };
const isNewest = (said: string) => said.includes(NEWEST.slice(1));

/** @throws Error if etcd is not available, with the reason */
export function findEtcd(age: EtcdAge, options?: FindProgramOptions): Promise<Program> {
  const sources = { program: "etcd", versionArguments: ["--version"] };
  if (age === "old") return findProgram({ ...sources, accepts: (said) => !isNewest(said), debian: DEBIAN }, options);
  const debian = age === "any" ? { debian: DEBIAN } : {};
  const accepts = (said: string) => age === "any" || isNewest(said);
  const go = { name: "etcd", module: "go.etcd.io/etcd/server/v3", version: NEWEST };
  return findProgram({ ...sources, ...debian, accepts, go }, options);
}

/** @throws Error if etcdctl is not available, with the reason */
export function findEtcdctl(): Promise<Program> {
  const debian = { packages: ["etcd-client"], path: "usr/bin/etcdctl" };
  return findProgram({ program: "etcdctl", versionArguments: ["version"], debian });
}

/** A program with etcd's client for Go. @throws Error if it is not available, with the reason */
export async function findEtcdGoClient(): Promise<Program> {
  const path = await builtModule("etcd-go-client", `${import.meta.dirname}/../../adapters/etcd/go-client`);
  return { path, description: path };
}

export interface EtcdFiles {
  readonly ca: string;
  readonly certificate: string;
  readonly key: string;
  /** Whether clients need a certificate of that authority. */
  readonly mutual?: boolean;
}

export interface EtcdOptions {
  /** Use TLS for clients. */
  readonly tls?: EtcdFiles;
  /** Further flags. */
  readonly flags?: readonly string[];
  /** Opens a proxy through which the other members reach a port, and resolves with its port. */
  readonly front?: (port: number) => Promise<number>;
  /** Another machine for the server: the command that runs a program there, and its address for clients. */
  readonly machine?: { readonly prefix: readonly [string, ...string[]]; readonly address: string };
}

/** A member of an etcd cluster on this machine, usually the only one. */
export class EtcdServer implements AsyncDisposable {
  readonly process: ServerProcess;
  /** The port for clients. */
  readonly port: number;
  /** The port to which the other members connect. */
  readonly peerPort: number;

  private constructor(process: ServerProcess, port: number, peerPort: number) {
    this.peerPort = peerPort;
    this.process = process;
    this.port = port;
  }

  /** Starts a cluster with one member. */
  static async start(program: Program, options: EtcdOptions = {}): Promise<EtcdServer> {
    const [server] = await EtcdServer.startCluster(program, 1, options);
    return server as EtcdServer;
  }

  /** Starts a cluster of this size. */
  static async startCluster(program: Program, size: number, options: EtcdOptions = {}): Promise<EtcdServer[]> {
    const members = await Promise.all(
      Array.from({ length: size }, async (_, index) => {
        const listen = await freePort();
        const peer = (await options.front?.(listen)) ?? listen;
        return { name: `member-${index + 1}`, client: await freePort(), listen, peer };
      }),
    );
    const cluster = members.map(({ name, peer }) => `${name}=http://127.0.0.1:${peer}`).join(",");
    return Promise.all(
      members.map(async ({ name, client, listen, peer }) => {
        const { tls, flags = [], machine } = options;
        const url = `${tls ? "https" : "http"}://${machine?.address ?? "127.0.0.1"}:${client}`;
        const peerUrl = `http://127.0.0.1:${peer}`;
        const metrics = `http://127.0.0.1:${await freePort()}`;
        const secure = tls ? tlsFlags(tls) : [];
        const process = await ServerProcess.start("etcd", (folder) => ({
          command: [
            ...(machine ? ([...machine.prefix, program.path] as const) : ([program.path] as const)),
            ...["--name", name, "--logger", "zap", "--listen-metrics-urls", metrics],
            ...etcdArguments(folder, url, peerUrl, cluster),
            ...["--listen-peer-urls", `http://127.0.0.1:${listen}`],
            ...secure,
            ...flags,
          ],
          ready: (child, signal) =>
            answers(async () => {
              // This process does not reach the network of another machine.
              if (machine) return child.find((line) => line.includes("serving client traffic"), 0);
              const { ok } = await fetch(`${metrics}/health`, { signal });
              if (!ok) throw new Error("The cluster has no leader");
              return undefined;
            }, signal),
        }));
        return new EtcdServer(process, client, peer);
      }),
    );
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]();
  }
}

function tlsFlags({ ca, certificate, key, mutual = false }: EtcdFiles): string[] {
  const files = ["--cert-file", certificate, "--key-file", key];
  // etcd 3.4 requires a client certificate as soon as an authority is given.
  return mutual ? [...files, "--trusted-ca-file", ca, "--client-cert-auth"] : files;
}
