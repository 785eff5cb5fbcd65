import { isIP, type Socket, connect as tcp } from "node:net";
import { type SecureContextOptions, connect as secure } from "node:tls";

export type TlsOptions = SecureContextOptions & { readonly servername?: string };

/**
 * Opens the socket of an HTTP/2 session. The caller destroys it: a session only ends its socket, which then waits for
 * the connection, the TLS handshake and all unsent data.
 *
 * @param url `http://host:port` or `https://host:port`
 */
export function openSocket(url: string, tls: TlsOptions | undefined): Socket {
  const { protocol, hostname, port } = new URL(url);
  const host = hostname.replace(/^\[|\]$/g, "");
  if (protocol === "http:") return tcp({ host, port: Number(port || 80) });
  // TLS allows no IP address as a server name. The certificate is still checked against the address.
  const servername = tls?.servername ?? (isIP(host) ? "" : host);
  return secure({ ...tls, host, port: Number(port || 443), servername, ALPNProtocols: ["h2"] });
}
