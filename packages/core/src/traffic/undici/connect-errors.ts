/**
 * Tells whether an error comes from connecting to an instance, which is the only proof that nothing was sent. The error
 * itself cannot tell: a reset during the handshake of TLS has the same code as a reset after a POST.
 */
import { canonicalHost } from "../../contract/endpoint.js";
import { isAddress } from "../connect-failure.js";

/** The host and port to which undici has failed to connect, by the error. */
const failedHosts = new WeakMap<object, string>();
let isWatching = false;

/** Subscribes to undici's channel for failed connections, once in a process. All copies of undici publish there. */
export function watchConnectErrors(): void {
  if (isWatching) return;
  isWatching = true;
  process.getBuiltinModule("node:diagnostics_channel").subscribe("undici:client:connectError", (message) => {
    const { connectParams, error } = message as { connectParams: { host: string }; error: unknown };
    failedHosts.set(Object(error), connectParams.host);
  });
}

export function isConnectError(error: unknown, origin: string): boolean {
  const url = URL.parse(origin);
  // Such as an address of IPv6 with a zone.
  if (url === null) return true;
  // undici's interceptor `dns` resolves the name without a client, and then connects to an address.
  const { hostname, syscall } = Object(error);
  if (syscall === "getaddrinfo") return canonicalHost(String(hostname)) === canonicalHost(url.hostname);
  const failed = URL.parse(`${url.protocol}//${failedHosts.get(Object(error))}`);
  if (!failedHosts.has(Object(error)) || failed?.port !== url.port) return false;
  return failed.hostname === url.hostname || (isAddress(failed.hostname) && !isAddress(url.hostname));
}
