/** The sockets of the floors. They use TLS 1.3 as nodes with a secret do, but check no certificate. */
import { connect, createSecureContext, createServer, type Server, type TLSSocket } from "node:tls";
import { createCertificate } from "../../../packages/membership/src/transport/own-certificate.ts";

const secureContext = createSecureContext({ ca: [] });

export function createTlsServer(onSocket: (socket: TLSSocket) => void): Server {
  const { cert, key } = createCertificate();
  return createServer({ ca: [], cert, key, noDelay: true }, onSocket);
}

/** The socket emits `secureConnect` when it is ready. */
export function connectTls(port: number): TLSSocket {
  return connect({ host: "127.0.0.1", port, secureContext, rejectUnauthorized: false }).setNoDelay();
}
