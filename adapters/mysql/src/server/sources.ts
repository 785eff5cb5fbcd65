import { connect, type Socket } from "node:net";
import type { Duplex } from "node:stream";
import { formatEndpoint } from "@rollcall/core";
import {
  fileError,
  isLoopback,
  PasswordBackoff,
  readCredentialFile,
  secretText,
  tlsOptions,
} from "@rollcall/core/adapter";
import { whenWithoutTls } from "./greeting.js";
import { isWrongPassword } from "./logins.js";
import type { Destination } from "./url.js";

/** What the adapter uses of a connection of `mysql2`. */
export interface Connection {
  /** A socket, unless the pool of the application makes another stream. */
  readonly stream: Duplex & Partial<Pick<Socket, "ref" | "unref">>;
  readonly threadId: number;
  execute(options: object, values: unknown[], done: (error: Error | null, result: unknown) => void): unknown;
  query(options: object, done: (error: Error | null, result: unknown) => void): unknown;
  destroy(): void;
}

/** Where connections come from. */
export interface Source {
  /** For messages. */
  readonly address: string;
  readonly host: string | undefined;
  /** Undefined if the pool of the application names none. */
  readonly database: string | undefined;
  /** The most connections that the user allows. */
  readonly limit: number;
  /** Whether the application uses its connections, too. */
  readonly isBorrowed: boolean;
  /** @throws Error with the code `GIVEN_UP` if the attempt was ended without a result */
  open(signal: AbortSignal, timeoutMs: number): Promise<Connection>;
  /** Notes that the application has locked tables on a connection, so that `open` takes another one for a while. */
  avoid?(connection: Connection): void;
  /** Takes back a connection that works. */
  end(connection: Connection): void;
  /** Ends the attempts to connect. */
  close(): void;
}

/** The default of the server's `connect_timeout`. */
const HANDSHAKE_MS = 10_000;
/** How long a server may still take to begin the handshake after the request has ended. */
const GREETING_MS = 1_500;
/** How long a handshake may go on after `close`. */
const CLOSE_MS = 500;

const UNVERIFIED = { rejectUnauthorized: false, verifyIdentity: false };

export const givenUp = () => Object.assign(new Error("The connection attempt was given up"), { code: "GIVEN_UP" });

export function destroy(connection: Connection): void {
  connection.destroy();
  // The driver only ends its side, and would wait for a silent server.
  connection.stream.destroy();
}

/**
 * The driver's pool cannot ask for a new password, or use TLS only where it is offered. A handshake outlives its request,
 * because the server blocks a machine that abandons too many. One attempt at a time also goes on waiting for its password
 * or its greeting, so that slow logins serve later requests.
 *
 * @param setUp the last step of a login. A server can admit a session and refuse its statements, as for an expired password
 */
export function ownSource(
  destination: Destination,
  password: string | (() => string | PromiseLike<string>),
  setUp: (connection: Connection) => Promise<void>,
): Source {
  const { files, host, limit, localAddress, login, mode, port, profile, socket: path } = destination;
  const { servername = host, ...tls } = destination.tls;
  const handshakes = new Set<() => void>();
  /** Aborts the one attempt to connect that may go on after its request has ended. */
  let patient: AbortController | undefined;
  let isClosed = false;
  const backoff = new PasswordBackoff(isWrongPassword);

  async function prepare() {
    const { default: driver } = await import("mysql2");
    const ssl = {
      rejectUnauthorized: mode === "required" || mode.startsWith("verify"),
      verifyIdentity: mode === "required" || mode === "verifyidentity",
    };
    if (profile) Object.assign(ssl, { ca: Object(driver).ConnectionConfig.getSSLProfile(profile).ca });
    for (const [name, file] of Object.entries(files)) {
      const content = await readCredentialFile(file).catch((error) => {
        throw Object.assign(new Error(fileError(error).message), { code: "CERTIFICATE_FILE" });
      });
      Object.assign(ssl, { [name]: content });
    }
    const secret = secretText(typeof password === "function" ? await password() : password);
    const options = {
      ...login,
      ...{ host: servername, port, password: secret, connectTimeout: 0, trace: false, flags: ["-LOCAL_FILES"] },
      // `socketPath` tells the driver that it may send the password without TLS.
      ...(path && { socketPath: path }),
      ...(mode !== "disabled" && { ssl: tlsOptions({ ...ssl, ...(tls as object) }, { markTrustedAt: new Date() }) }),
    };
    return { driver, options };
  }

  async function open(request: AbortSignal, timeoutMs: number): Promise<Connection> {
    const attempt = new AbortController();
    let timer: NodeJS.Timeout | undefined;
    const goOn = () => {
      if (patient || isClosed) return attempt.abort();
      patient = attempt;
      timer = setTimeout(() => attempt.abort(), HANDSHAKE_MS).unref();
    };
    if (request.aborted) attempt.abort();
    request.addEventListener("abort", goOn);
    try {
      return await logIn(request, attempt.signal, timeoutMs);
    } finally {
      request.removeEventListener("abort", goOn);
      clearTimeout(timer);
      if (patient === attempt) patient = undefined;
    }
  }

  async function logIn(request: AbortSignal, signal: AbortSignal, timeoutMs: number): Promise<Connection> {
    const aborted = new Promise<void>((resolve) => signal.addEventListener("abort", () => resolve()));
    const prepared = await Promise.race([prepare(), aborted]);
    if (!prepared) throw givenUp();
    return await backoff.attempt(
      () => prepared.options.password,
      () => shakeHands(prepared, request, signal, timeoutMs),
    );
  }

  async function shakeHands(
    prepared: Awaited<ReturnType<typeof prepare>>,
    request: AbortSignal,
    signal: AbortSignal,
    timeoutMs: number,
  ): Promise<Connection> {
    if (signal.aborted) throw givenUp();
    const stream = path ? connect(path) : connect({ host, port, localAddress, noDelay: true, keepAlive: true });
    // The driver names no IP address to Node.js, which would then check the certificate against `localhost`.
    stream.once("connect", () => Object.assign(stream, { _host: servername }));
    const giveUp = () => void stream.destroy(givenUp());
    // A host that does not even accept the connection is gone, not slow.
    request.addEventListener("abort", () => stream.connecting && giveUp());
    signal.addEventListener("abort", () => {
      if (stream.connecting) giveUp();
      else if (stream.bytesRead === 0) setTimeout(() => stream.bytesRead === 0 && giveUp(), GREETING_MS).unref();
    });
    const timer = setTimeout(giveUp, Math.max(timeoutMs, HANDSHAKE_MS)).unref();
    handshakes.add(giveUp);
    try {
      return await new Promise((resolve, reject) => {
        const opened = prepared.driver.createConnection({ ...prepared.options, stream });
        if (mode === "preferred") whenWithoutTls(stream, () => Object.assign(opened.config, { ssl: false }));
        stream.once("connect", () => {
          // No network lies between the two ends, or a tunnel that has its own protection does.
          const isLocal = Boolean(path) || isLoopback(stream.remoteAddress ?? "");
          if (mode === "required" && isLocal) Object.assign(Object(opened.config.ssl), UNVERIFIED);
        });
        const connection = opened as unknown as Connection;
        const fail = (error: unknown) => {
          destroy(connection);
          reject(error);
        };
        opened.once("connect", () => setUp(connection).then(() => resolve(connection), fail));
        opened.on("error", fail);
      });
    } catch (error) {
      stream.destroy();
      throw error;
    } finally {
      clearTimeout(timer);
      handshakes.delete(giveUp);
    }
  }

  return {
    address: path ?? formatEndpoint({ host, port }),
    host: path ? undefined : host,
    database: String(login.database),
    limit,
    isBorrowed: false,
    open,
    /** Says goodbye, because the server logs a connection that only closes. */
    end(connection) {
      Object(connection).end(() => {});
      connection.stream.end(() => connection.stream.destroy());
    },
    close() {
      isClosed = true;
      patient?.abort();
      for (const giveUp of handshakes) setTimeout(giveUp, CLOSE_MS).unref();
    },
  };
}
