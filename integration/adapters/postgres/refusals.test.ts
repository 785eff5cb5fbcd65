import { createHash, createHmac, pbkdf2Sync } from "node:crypto";
import { once } from "node:events";
import { type AddressInfo, connect, createServer } from "node:net";
import { pipeline } from "node:stream";
import { describe, expect, it, onTestFinished } from "vitest";
import { ADMIN } from "../../harness/servers/postgres.ts";
import { postgres } from "./programs.ts";
import { cart, clientOf, discoveryWith, leaseWith, outcome, SELF, serverWithTls, storeWith } from "./support.ts";

/** `ErrorResponse` in https://www.postgresql.org/docs/current/protocol-message-formats.html */
function fatal(code: string, message: string): Buffer {
  const response = Buffer.from(`E....SFATAL\0C${code}\0M${message}\0\0`);
  response.writeInt32BE(response.length - 1, 1);
  return response;
}

/** The stored form of a password, see https://www.postgresql.org/docs/current/catalog-pg-authid.html */
function verifierOf(password: string, iterations: number): string {
  const salt = Buffer.from("sixteen bytes...");
  const salted = pbkdf2Sync(password, salt, iterations, 32, "sha256");
  const keyFor = (side: string) => createHmac("sha256", salted).update(`${side} Key`).digest();
  const stored = createHash("sha256").update(keyFor("Client")).digest("base64");
  return `SCRAM-SHA-256$${iterations}:${salt.toString("base64")}$${stored}:${keyFor("Server").toString("base64")}`;
}

const REFUSALS = {
  // https://github.com/supabase/supavisor/issues/134
  "the error of Supabase's pooler": fatal("XX000", "Max client connections reached"),
  "an unknown error": fatal("58000", "not now"),
  "a wrong password": fatal("28P01", "password authentication failed"),
  "a closed connection": "",
};

describe.skipIf(!postgres)("a refused login to PostgreSQL", async () => {
  if (!postgres) return;
  const { server } = await serverWithTls(postgres);
  const urlOf = (hosts: readonly { port: number }[], mode = "disable") =>
    `postgres://${ADMIN.name}:${ADMIN.secret}@${hosts.map(({ port }) => `127.0.0.1:${port}`)}/postgres?sslmode=${mode}`;

  /** Passes the first connections on to the server, and gives the others this response. */
  async function refusing(response: Buffer | string, admitted = 0) {
    const front = { port: 0, logins: 0 };
    const listener = createServer({ noDelay: true }, (socket) => {
      if (++front.logins <= admitted) pipeline(socket, connect(server.port, "127.0.0.1"), socket, () => {});
      else socket.on("error", () => {}).once("data", () => socket.end(response));
    });
    await once(listener.listen(0, "127.0.0.1"), "listening");
    onTestFinished(() => void listener.close());
    front.port = (listener.address() as AddressInfo).port;
    return front;
  }

  it("does not happen with 200,000 iterations of SCRAM, and names the cause with ten million", async () => {
    const admin = await clientOf(urlOf([server]));
    const verifier = verifierOf("secret", 200_000);
    const lookUpAs = async (name: string, stored: string) => {
      await admin.query(`CREATE ROLE ${name} SUPERUSER LOGIN PASSWORD '${stored}'`);
      return discoveryWith({ url: server.url({ name, secret: "secret" }), timeoutMs: 60_000 }).lookup();
    };
    expect(await lookUpAs("careful", verifier)).toEqual([]);
    await expect(
      lookUpAs(
        "excessive",
        verifier.replace("$200000:", () => "$10000000:"),
      ),
    ).rejects.toMatchObject({
      code: "MISCONFIGURED",
      message: expect.stringContaining("scram_iterations"),
    });
  });

  it.each(Object.entries(REFUSALS))("with %s lets requests wait for the connection that works", async (_, response) => {
    const front = await refusing(response, 1);
    const store = storeWith({ url: urlOf([front]), timeoutMs: 60_000 });
    await store.claim([cart(0)]);
    const locker = await clientOf(server.url());
    await locker.query("BEGIN; LOCK rollcall_states");
    const claims = Array.from({ length: 50 }, (_, at) => outcome(store.claim([cart(at)])));
    await expect.poll(() => front.logins).toBeGreaterThan(2);
    await locker.query("COMMIT");
    expect(new Set(await Promise.all(claims))).toEqual(new Set(["fine"]));
    expect(front.logins).toBeLessThan(30);
  });

  it.each([
    ...Object.entries(REFUSALS).map(([name, response]) => [name, response, "disable"] as const),
    ["no TLS", "N", "require"] as const,
    ["a failed TLS handshake", "S", "require"] as const,
  ])("with %s on one bad server of three fails no request", async (service, response, mode) => {
    const url = urlOf([await refusing(response), server, server], mode);
    const requests = [
      discoveryWith({ url, service }).announce(SELF),
      leaseWith({ url, service }).acquire("key", { owner: "one" }),
      storeWith({ url }).claim([cart(0)]),
    ];
    expect(await Promise.all(requests.map(outcome))).toEqual(["fine", "fine", "fine"]);
  });

  it("on all servers names the cause of each", async () => {
    const fronts = await Promise.all(Object.values(REFUSALS).map((response) => refusing(response)));
    const message = await outcome(discoveryWith({ url: urlOf(fronts) }).lookup());
    for (const [at, cause] of ["Max client", "not now", "password", "Connection terminated"].entries()) {
      expect(message).toContain(`:${fronts[at]?.port}: ${cause}`);
    }
  });
});
