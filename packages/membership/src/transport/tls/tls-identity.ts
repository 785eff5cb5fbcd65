import type { X509Certificate } from "node:crypto";
import { isIP } from "node:net";
import { checkServerIdentity, type PeerCertificate } from "node:tls";
import type { Endpoint } from "@rollcall/core";
import { canonicalHost, describeThrown, disown, isIPv6 } from "@rollcall/core/internal";
import { ClusterError } from "../../cluster-error.js";
import type { UniqueNode } from "../../members/node.js";
import type { TlsSettings } from "../tls-settings.js";
import { nameOf, subjectNames } from "./certificate.js";

/** The reason has to fit into a handshake frame. */
const MAX_REASON = 500;
const MAX_NAMES = 4;

/** Why a node with this certificate cannot be the node that it says it is. @param rule `settings.tls.verifyPeer` */
export function contradiction(
  rule: TlsSettings["verifyPeer"],
  certificate: X509Certificate,
  claimed: UniqueNode,
): string | undefined {
  if (rule === undefined) return undefined;
  const refuse = (why: string) =>
    `${nameOf(certificate)} is refused as ${claimed.address}: ${why}`.slice(0, MAX_REASON);
  if (typeof rule === "function") {
    // Only `true` accepts the certificate. A promise does not, so that a mistake in the function cannot admit a node.
    try {
      const answer: unknown = rule(certificate, claimed);
      if (answer === true) return undefined;
      if (typeof answer === "string") return refuse(answer);
      if (answer === false) return refuse("settings.tls.verifyPeer says no");
      const what = disown(answer) ? ", but a promise: it must return its result directly" : "";
      return refuse(`settings.tls.verifyPeer returned neither true nor a reason${what}`);
    } catch (error) {
      return refuse(`settings.tls.verifyPeer failed: ${describeThrown(error)}`);
    }
  }
  const patterns = typeof rule === "string" ? [rule] : rule;
  const names = subjectNames(certificate);
  if (patterns.some((pattern) => names.some((name) => fits(canonical(pattern), canonical(name), claimed))))
    return undefined;
  const has = names.length === 0 ? "it has no names" : `it is for ${names.slice(0, MAX_NAMES).join(" ")}`;
  return refuse(`${has}, settings.tls.verifyPeer of the other wants ${patterns.join(" or ")}`);
}

/** A name of a certificate, or a pattern, with its host in canonical form. */
function canonical(name: string): string {
  if (name.startsWith("DNS:")) return name.replace(/\.$/, "");
  const address = name.slice("IP:".length);
  return name.startsWith("IP:") && isIPv6(address) ? `IP:${certifiedHost(address)}` : name;
}

/** The host as a certificate has it: in canonical form, and without the zone of an IPv6 address. */
function certifiedHost(host: string): string {
  return canonicalHost(host).replace(/%.*/, "");
}

function fits(pattern: string, name: string, { host, port, system }: UniqueNode): boolean {
  // Host names are case-insensitive, even within a path.
  const anyHost = literally(pattern.startsWith("IP:") ? certifiedHost(host) : canonicalHost(host)).replace(
    /[a-z]/g,
    (letter) => `[${letter}${letter.toUpperCase()}]`,
  );
  const filled: Readonly<Record<string, string>> = { host: anyHost, port: String(port), system: literally(system) };
  const source = pattern.replace(/\{(host|port|system)\}|\*|[^*{]+|\{/g, (part, field?: string) => {
    if (part === "*") return "[^./]+";
    return field === undefined ? literally(part) : (filled[field] as string);
  });
  // Host names are case-insensitive; paths are not.
  return new RegExp(`^${source}$`, pattern.startsWith("URI:") ? "" : "i").test(name);
}

/** Unlike `RegExp.escape`, it adds no letters. */
function literally(text: string): string {
  return text.replace(/[\\^$.*+?()[\]{}|/]/g, "\\$&");
}

/** Why the certificate is not for the result of {@link nameAt}; undefined if it is. */
export function nameMismatch(name: string | false, certificate: PeerCertificate): Error | undefined {
  if (name === false) return undefined;
  const mismatch = checkServerIdentity(name, certificate);
  // Node.js does not know that ::ffff:10.0.0.7 is 10.0.0.7.
  return mismatch !== undefined && isIP(name) === 6 ? checkServerIdentity(certifiedHost(name), certificate) : mismatch;
}

/** The name that the certificate must have; false for any. @throws ClusterError `INVALID_SETTING` */
export function nameAt({ host, port }: Endpoint, rule: TlsSettings["serverName"] = host): string | false {
  if (typeof rule !== "function") return rule;
  const fail = (why: string, cause?: unknown): never => {
    throw new ClusterError("INVALID_SETTING", `settings.tls.serverName ${why}.`, { cause });
  };
  let name: unknown;
  try {
    name = rule({ host, port });
  } catch (error) {
    fail(`failed: ${describeThrown(error)}`, error);
  }
  if (name === false || (typeof name === "string" && name !== "")) return name;
  const what = disown(name) ? "a promise; it must return its result directly" : "neither a name nor false";
  return fail(`returned ${what}`);
}
