import { isIP } from "node:net";
import { type ConnectionOptions, checkServerIdentity as checkIdentity, type PeerCertificate } from "node:tls";
import { DiscoveryError } from "@rollcall/core";
import { fileError, parseEndpoint, readCredentialFile, secretText, tlsOptions } from "@rollcall/core/adapter";

/** TLS to the server. Strings are PEM. Files are read again for each connection, so that they can be replaced. */
export interface NatsTls {
  /** Certificates of the CAs to trust. Default: the CAs that Node.js trusts. */
  readonly ca?: string;
  /** Path of a file with `ca`. Default: none. */
  readonly caFile?: string;
  /** Client certificate, for servers that verify clients. Default: none. */
  readonly cert?: string;
  /** Path of a file with `cert`. Default: none. */
  readonly certFile?: string;
  /** Private key of `cert`. Default: none. */
  readonly key?: string;
  /** Path of a file with `key`. Default: none. */
  readonly keyFile?: string;
  /** Name that must be in the server's certificate. Default: the host of the server. */
  readonly servername?: string;
  /** Whether to speak TLS from the first byte on, as servers with `handshake_first` expect. Default `false`. */
  readonly handshakeFirst?: boolean;
}

const MATERIAL = ["ca", "cert", "key"] as const;

/** The members of {@link NatsTls} that are texts. */
export const TLS_TEXTS: readonly string[] = [...MATERIAL.flatMap((name) => [name, `${name}File`]), "servername"];

export function isTls(value: unknown): value is NatsTls {
  if (typeof value !== "object" || value === null) return false;
  return Object.entries(value).every(([name, content]) =>
    name === "handshakeFirst" ? typeof content === "boolean" : TLS_TEXTS.includes(name) && typeof content === "string",
  );
}

/** @throws DiscoveryError `MISCONFIGURED` naming the file that cannot be read */
export async function readTls(tls: NatsTls, adapter: string): Promise<NatsTls> {
  const { caFile, certFile, keyFile, ...rest } = tls;
  const read: Record<string, string> = {};
  for (const [name, path] of Object.entries({ ca: caFile, cert: certFile, key: keyFile })) {
    if (path === undefined) continue;
    read[name] = await readCredentialFile(path).then(secretText, (thrown) => {
      const cause = fileError(thrown);
      const message = `${adapter}: cannot read tls.${name}File: ${cause.message}.`;
      throw new DiscoveryError("MISCONFIGURED", message, { adapter, retryable: true, cause });
    });
  }
  // The client passes options that it does not know, such as `servername`, on to Node.js.
  return tlsOptions({ ...rest, ...read });
}

/**
 * Sets the names that a server's certificate may have, unless the option `servername` does. For a server with an IP
 * address, the client would expect `localhost`.
 *
 * @param named the configured server that has advertised this one. Its name is accepted too, as in `updateTLSName` of
 *   nats-core's `servers.ts`
 */
export function tlsFor(
  server: string,
  tls: NatsTls,
  named: string | undefined,
): NatsTls & Pick<ConnectionOptions, "checkServerIdentity"> {
  if (tls.servername !== undefined) return tls;
  const { host } = parseEndpoint(server);
  const other = named === undefined ? host : parseEndpoint(named).host;
  const checkServerIdentity = (_: string, certificate: PeerCertificate) => {
    const problem = checkIdentity(host, certificate);
    return problem && checkIdentity(other, certificate) && problem;
  };
  // SNI allows no IP address, so send the name of the configured server instead.
  const servername = isIP(host) !== 0 && isIP(other) === 0 ? { servername: other } : {};
  return { ...tls, ...servername, checkServerIdentity };
}
