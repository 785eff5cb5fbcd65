/** A server on loopback needs no proof, so the server and its client run in a network namespace with another address. */
import { writeFile } from "node:fs/promises";
import { join } from "node:path";
import { expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { Authority } from "../../harness/certificates.ts";
import { temporaryFolder } from "../../harness/cleanup.ts";
import { Host } from "../../harness/network/namespaces.ts";
import { findFaultyNetworks } from "../../harness/network/site.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { ADMIN, type Postgres, PostgresServer } from "../../harness/servers/postgres.ts";
import { postgres } from "./programs.ts";
import { clientOf } from "./support.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const HOST = "10.9.0.1";
const RULES = `local all all scram-sha-256
hostssl all cleartext all password
hostssl all hashed all md5
hostssl all unasked all trust
hostssl all postgres all scram-sha-256
`;
const UNPROVEN = expect.stringMatching(/^MISCONFIGURED: .*proved its identity neither.*sslrootcert.*sslmode=no-verify/);

it.skipIf(!postgres || !namespaces)(
  "with sslmode=require, only a server that proves its identity gets a login, unless the URL trusts any server",
  async () => {
    const machine = await Host.create(onTestFinished);
    await machine.ip("address", "add", HOST, "dev", "lo");
    const folder = temporaryFolder("proof", onTestFinished);
    await writeFile(join(folder, "hba"), RULES);
    const authority = await Authority.create(onTestFinished);
    const { certificateFile, keyFile } = await authority.issue("server", "DNS:db.example");
    const settings = { listen_addresses: HOST, hba_file: join(folder, "hba"), unix_socket_directories: folder };
    const tls = { certificate: certificateFile, key: keyFile };
    const server = await PostgresServer.start(postgres as Postgres, settings, tls, machine.prefix);
    onTestFinished(() => server[Symbol.asyncDispose]());
    const admin = await clientOf(`postgres://postgres:${ADMIN.secret}@/postgres?host=${folder}&port=${server.port}`);
    await admin.query("SET password_encryption = md5");
    for (const user of ["cleartext", "hashed", "unasked"])
      await admin.query(`CREATE USER ${user} SUPERUSER PASSWORD '${ADMIN.secret}'`);

    const cases = [
      ["cleartext", "sslmode=require", UNPROVEN],
      ["hashed", "sslmode=require", UNPROVEN],
      ["unasked", "sslmode=require", UNPROVEN],
      ["postgres", "sslmode=require", "fine"],
      ["hashed", `sslmode=require&sslrootcert=${encodeURIComponent(authority.certificateFile)}`, "fine"],
      ["hashed", "sslmode=no-verify", "fine"],
      ["hashed", "sslmode=require&uselibpqcompat=true", "fine"],
      ["hashed", "sslmode=require&sslaccept=accept_invalid_certs", "fine"],
    ];
    const args = cases.map(
      ([user, query]) => `postgres://${user}:${ADMIN.secret}@${HOST}:${server.port}/postgres?${query}`,
    );
    const client = startProgram(`${import.meta.dirname}/../programs/look-up.ts`, { prefix: machine.prefix, args });
    for (const [user, query, expected] of cases) expect(await client.nextLine(), `${user} ${query}`).toEqual(expected);
  },
);
