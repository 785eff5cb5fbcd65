import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { freePort } from "../ports.ts";
import type { FindProgramOptions } from "./find-program.ts";
import { findProgramSet, type ProgramSet } from "./install/debian-server.ts";
import { ServerProcess } from "./server-process.ts";

export type Redis = ProgramSet<"server">;

const LIBRARIES = ["libatomic1", "libjemalloc2", "liblzf1", "libsystemd0"];

/** @throws Error if Redis is not available, with the reason */
export function findRedis(options?: FindProgramOptions): Promise<Redis> {
  return find("redis", [], options);
}

/** From the backports of Debian 12. @throws Error if Valkey is not available, with the reason */
export function findValkey(options?: FindProgramOptions): Promise<Redis> {
  return find("valkey", ["bookworm", "bookworm-backports"], options);
}

async function find(name: string, suites: readonly string[], options?: FindProgramOptions): Promise<Redis> {
  const program = `${name}-server`;
  const found = await findProgramSet(
    {
      name,
      suites,
      paths: { [program]: `usr/bin/${program}` },
      versionArguments: ["--version"],
      packages: [program, `${name}-tools`, ...LIBRARIES],
    },
    options,
  );
  return { ...found, programs: { server: found.programs[program] as string } };
}

/** Redis or Valkey on this machine, without persistence. */
export class RedisServer implements AsyncDisposable {
  readonly port: number;
  readonly process: ServerProcess;

  private constructor(port: number, process: ServerProcess) {
    this.port = port;
    this.process = process;
  }

  /** @param settings lines of the configuration file. `port` is set unless they contain it */
  static async start(
    { programs, env }: Redis,
    settings: readonly string[] = [],
    { port, isSentinel = false }: { readonly port?: number; readonly isSentinel?: boolean } = {},
  ): Promise<RedisServer> {
    const chosen = port ?? (await freePort());
    const process = await ServerProcess.start("redis", async (folder) => {
      const file = join(folder, "redis.conf");
      const common = [`port ${chosen}`, "bind 127.0.0.1", `dir ${folder}`];
      await writeFile(file, [...common, ...(isSentinel ? [] : ['save ""']), ...settings, ""].join("\n"));
      const ready = isSentinel ? /Sentinel ID is/ : /Ready to accept connections/;
      return {
        command: [programs.server, file, ...(isSentinel ? ["--sentinel"] : [])],
        env,
        ready: (child) => child.line((line) => ready.test(line)),
      };
    });
    return new RedisServer(chosen, process);
  }

  get url(): string {
    return `redis://127.0.0.1:${this.port}`;
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]();
  }
}
