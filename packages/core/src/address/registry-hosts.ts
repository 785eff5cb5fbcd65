/** Where a registry is. A node with a backend needs this even if it chooses no address, so it does not load the rules. */
import { isHost } from "../contract/endpoint.js";

/** How long a machine with its registry on loopback waits for a network, so that a laptop without one starts. In milliseconds. */
export const LAPTOP_TIMEOUT_MS = 2_000;

/** The host of a URL or an endpoint. A Unix socket has none. */
export function hostIn(given: unknown): string[] {
  if (typeof given !== "string") return [];
  const url = given.includes("://") ? given : `tcp://${given}`;
  const host = isHost(given) ? given : URL.parse(url.trim())?.hostname.replace(/^\[|\]$/g, "");
  return host && isHost(host) ? [host] : [];
}
