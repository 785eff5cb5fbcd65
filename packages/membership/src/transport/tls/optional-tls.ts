import type { Socket } from "node:net";
import { ClusterError, isClusterError } from "../../cluster-error.js";
import type { Connection } from "../transport.js";

/** The type of a TLS handshake record (RFC 8446, 5.1). A plain connection begins with a small length, so with 0. */
const TLS_HANDSHAKE = 0x16;

/** Tells from the first byte whether an accepted socket uses TLS. Leaves the socket paused, with all bytes unread. */
export function detectTls(socket: Socket, onDetected: (isTls: boolean) => void): void {
  // An error closes the socket, which the caller observes.
  socket.on("error", () => {});
  socket.once("data", (chunk: Buffer) => {
    socket.pause().unshift(chunk);
    onDetected(chunk[0] === TLS_HANDSHAKE);
  });
}

/**
 * Dials again without TLS only if the peer has responded with other bytes than TLS, as every node without it does.
 *
 * A refused certificate stays an error.
 */
export async function preferTls(secure: Promise<Connection>, plain: () => Promise<Connection>): Promise<Connection> {
  try {
    return await secure;
  } catch (error) {
    if (!isClusterError(error)) throw error;
    if (error.code === "TLS_PLAINTEXT") return plain();
    // A reset as the cause would suggest that the process has ended. But a node without TLS can close with unread
    // bytes, and the reset can overtake its response.
    throw error.code === "TLS_FAILED" ? new ClusterError(error.code, error.message) : error;
  }
}
