import { chmod, writeFile } from "node:fs/promises";
import { join } from "node:path";
import pg from "pg";
import type { Cleanup } from "../../../harness/cleanup.ts";
import { temporaryFolder } from "../../../harness/cleanup.ts";
import type { Host } from "../../../harness/network/namespaces.ts";
import { ADMIN, type Postgres, PostgresServer } from "../../../harness/servers/postgres.ts";

/** An accepted write, with its position among all of them. */
export interface Write {
  readonly writer: string;
  readonly fence: number;
  /** Milliseconds since 1970, on the clock of this machine. */
  readonly at: number;
}

/** The register takes a write only if no later owner has written. Each accepted write leaves a line in `writes`. */
const TABLES = `
  CREATE TABLE register (fence bigint NOT NULL);
  INSERT INTO register VALUES (0);
  CREATE TABLE writes (
    id bigserial PRIMARY KEY, writer text NOT NULL, fence bigint NOT NULL, at timestamptz DEFAULT clock_timestamp()
  );`;

/** PostgreSQL on a machine of its own, with a register that all nodes write to. */
export class Register {
  /** For the nodes. */
  readonly url: string;
  readonly server: PostgresServer;
  readonly #admin: pg.Pool;

  private constructor(server: PostgresServer, url: string, admin: pg.Pool) {
    this.server = server;
    this.url = url;
    this.#admin = admin;
  }

  /** @param address of the machine */
  static async start(program: Postgres, machine: Host, address: string, onEnd: Cleanup): Promise<Register> {
    // The test reaches the server through a socket in the file system, because it is on another network.
    const folder = temporaryFolder("register", onEnd);
    await chmod(folder, 0o777);
    const access = join(folder, "pg_hba.conf");
    await writeFile(access, "local all all scram-sha-256\nhost all all samenet scram-sha-256\n");
    await chmod(access, 0o644);
    const settings = { listen_addresses: address, unix_socket_directories: folder, hba_file: access };
    const server = await PostgresServer.start(program, settings, undefined, machine.prefix);
    onEnd(() => server[Symbol.asyncDispose]());
    const { name: user, secret: password } = ADMIN;
    const admin = new pg.Pool({ host: folder, port: server.port, user, password, database: "postgres" });
    admin.on("error", () => {});
    onEnd(() => admin.end());
    await admin.query(TABLES);
    return new Register(server, server.url().replace("127.0.0.1", address), admin);
  }

  /** All accepted writes, in order. */
  async writes(): Promise<Write[]> {
    const { rows } = await this.#admin.query(
      "SELECT writer, fence, extract(epoch FROM at) * 1000 AS at FROM writes ORDER BY id",
    );
    return rows.map(({ writer, fence, at }) => ({ writer, fence: Number(fence), at: Number(at) }));
  }
}

/** The statement of an owner. It has the fence and the writer as parameters, and returns a row if it was accepted. */
export const WRITE = `WITH accepted AS (UPDATE register SET fence = $1 WHERE fence <= $1 RETURNING fence)
  INSERT INTO writes (writer, fence) SELECT $2, fence FROM accepted RETURNING id`;

/** Writes that an older owner made after a later one, and fences that two owners had. Empty if the register is right. */
export function faultsIn(writes: readonly Write[]): string[] {
  const owners = new Map<number, string>();
  let highest = 0;
  return writes.flatMap(({ writer, fence }, index) => {
    const owner = owners.get(fence) ?? writer;
    owners.set(fence, owner);
    const isOld = fence < highest;
    highest = Math.max(highest, fence);
    if (isOld) return `write ${index} of ${writer} has the fence ${fence}, after ${highest}`;
    return owner === writer ? [] : `write ${index} of ${writer} has the fence ${fence} of ${owner}`;
  });
}
