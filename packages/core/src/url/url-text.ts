import { DiscoveryError } from "../contract/discovery-error.js";

/** The error for a wrong URL. The message must not quote the URL, which can contain a password. */
export function invalidUrl(message: string): DiscoveryError {
  return new DiscoveryError("INVALID_OPTION", message);
}

/** Unlike `URLSearchParams`, it leaves `+` as it is, which tokens contain. */
export function decode(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    throw invalidUrl("the URL contains a % that does not begin an escape; write %25 for the character itself");
  }
}

export function listOf(text: string): string[] {
  return text
    .split(",")
    .map((entry) => entry.trim())
    .filter((entry) => entry !== "");
}
