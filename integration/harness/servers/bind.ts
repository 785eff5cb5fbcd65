import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { nameServerArguments, nameServerConfiguration } from "../../../packages/cli/src/demo/registry/launch.ts";
import {
  BROKEN_ZONE,
  type Change,
  ready,
  recordLine,
  ZONE,
  type ZoneServer,
  zoneHead,
} from "../../adapters/dns/zone-server.ts";
import { freePort } from "../ports.ts";
import type { FindProgramOptions, Program } from "./find-program.ts";
import { findProgramSet, type ProgramSet } from "./install/debian-server.ts";
import { run } from "./run.ts";
import { ServerProcess } from "./server-process.ts";

export type Bind = ProgramSet<"named" | "nsupdate" | "dig">;

/** @throws Error if BIND is not available, with the reason */
export function findBind(options?: FindProgramOptions): Promise<Bind> {
  return findProgramSet(
    {
      name: "bind9",
      paths: { named: "usr/sbin/named", nsupdate: "usr/bin/nsupdate", dig: "usr/bin/dig" },
      versionArguments: ["-v"],
      packages: [
        ...["bind9", "bind9-libs", "bind9-utils", "bind9-dnsutils", "libcap2", "libedit2", "libfstrm0", "libicu72"],
        ...["libgssapi-krb5-2", "libjemalloc2", "libjson-c5", "liblmdb0", "libmaxminddb0", "libnghttp2-14", "libbsd0"],
        ...["libmd0", "libprotobuf-c1", "libuv1", "libxml2"],
      ],
    },
    options,
  );
}

/** Only the server. @throws Error if it is not available, with the reason */
export async function findNamed(): Promise<Program> {
  const { programs, env, description } = await findBind();
  return { path: programs.named, env, description };
}

/** The number of changes that fit into one message. */
const MOST_AT_ONCE = 500;

/** BIND with a zone that `nsupdate` changes. It rotates the order of records. */
export class BindServer implements ZoneServer {
  readonly port: number;
  readonly process: ServerProcess;
  readonly #bind: Bind;

  private constructor(bind: Bind, port: number, process: ServerProcess) {
    this.#bind = bind;
    this.port = port;
    this.process = process;
  }

  static async start(bind: Bind): Promise<BindServer> {
    const port = await freePort();
    const process = await ServerProcess.start("bind", async (folder) => {
      await writeFile(join(folder, "zone.db"), zoneHead(1));
      await writeFile(join(folder, "named.conf"), configuration(folder, port));
      return {
        command: [bind.programs.named, ...nameServerArguments(folder)],
        env: bind.env,
        ready: (_child, signal) => ready(port, signal),
      };
    });
    return new BindServer(bind, port, process);
  }

  get address(): string {
    return `127.0.0.1:${this.port}`;
  }

  async change({ add = [], remove = [] }: Change): Promise<void> {
    const updates = [
      ...remove.map(({ name, type, data }) => `update delete ${name}. ${type} ${data}`),
      ...add.map((record) => `update add ${recordLine(record)}`),
    ];
    const lines = [`server 127.0.0.1 ${this.port}`, `zone ${ZONE}`];
    while (updates.length > 0) lines.push(...updates.splice(0, MOST_AT_ONCE), "send");
    const env = { ...process.env, ...this.#bind.env };
    // Over TCP, because a large change does not fit into a datagram.
    await run([this.#bind.programs.nsupdate, "-v"], { env, input: `${lines.join("\n")}\n` });
  }

  [Symbol.asyncDispose](): Promise<void> {
    return this.process[Symbol.asyncDispose]();
  }
}

function configuration(folder: string, port: number): string {
  const options = "rrset-order { order cyclic; }; max-records-per-type 0;";
  const broken = `zone "${BROKEN_ZONE}" { type primary; file "missing.db"; };\n`;
  return nameServerConfiguration(folder, port, ZONE, options) + broken;
}
