/** A server on loopback needs no proof, so the server and its client run in a network namespace with another address. */
import { expect, it, onTestFinished } from "vitest";
import { findServer } from "../../../scripts/lib/server-report.ts";
import { Authority } from "../../harness/certificates.ts";
import { Host } from "../../harness/network/namespaces.ts";
import { findFaultyNetworks } from "../../harness/network/site.ts";
import { startProgram } from "../../harness/processes/start-program.ts";
import { MysqlServer } from "../../harness/servers/mysql.ts";
import { mariadb } from "./programs.ts";

const namespaces = await findServer("network-namespaces", findFaultyNetworks);
const HOST = "10.9.0.1";
const UNPROVEN = expect.stringMatching(/^MISCONFIGURED: .*not trusted.*ssl-ca.*ssl-mode=NO_VERIFY/);

it.skipIf(!mariadb || !namespaces)(
  "with ssl-mode=REQUIRED, only a server with a trusted certificate gets a login, unless the URL trusts any server",
  async () => {
    const machine = await Host.create(onTestFinished);
    await machine.ip("address", "add", HOST, "dev", "lo");
    const authority = await Authority.create(onTestFinished);
    const { certificateFile, keyFile } = await authority.issue("server", "DNS:db.example");
    const settings = { bind_address: "0.0.0.0", ssl_cert: certificateFile, ssl_key: keyFile };
    const server = await MysqlServer.start(mariadb as NonNullable<typeof mariadb>, settings, machine.prefix);
    onTestFinished(() => server[Symbol.asyncDispose]());

    const cases = [
      [HOST, "ssl-mode=REQUIRED", UNPROVEN],
      [HOST, "useSSL=true", UNPROVEN],
      ["127.0.0.1", "ssl-mode=REQUIRED", "fine"],
      // The session of TLS that loopback has left must not admit the same server under another address.
      [HOST, "ssl-mode=REQUIRED", UNPROVEN],
      [HOST, `ssl-mode=REQUIRED&ssl-ca=${encodeURIComponent(authority.certificateFile)}`, "fine"],
      [HOST, "ssl-mode=NO_VERIFY", "fine"],
      [HOST, "useSSL=true&verifyServerCertificate=false", "fine"],
    ];
    const args = cases.map(([host, query]) => `${server.url().replace("127.0.0.1", host)}?${query}`);
    const client = startProgram(`${import.meta.dirname}/../programs/look-up.ts`, { prefix: machine.prefix, args });
    for (const [host, query, expected] of cases) expect(await client.nextLine(), `${host} ${query}`).toEqual(expected);
  },
);
