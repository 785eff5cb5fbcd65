import { checkUnusedParts, type UnusedPart, unusedPartsOf } from "@rollcall/core/adapter";
import type { Destination } from "./url.js";

/** Completes "this node …". */
const PROTECTION: Readonly<Record<Destination["mode"], string>> = {
  disabled: "connects without TLS",
  preferred: "uses TLS only if the server offers it, and does not verify the server",
  noverify: "uses TLS, but does not verify the server",
  required: "uses TLS, and verifies the server with the CAs that Node.js trusts, unless it is on loopback",
  verifyca: "uses TLS, but does not check the name of the server",
  verifyidentity: "uses TLS, and verifies the server",
};

/** The values of these parameters are JSON or PEM. */
const COMPOUND = /^(ssl|connect.?attributes|server.?public.?key)$/i;

/** Checks the parts of a URL that `readUrl` accepts, and that do not do what they say. @throws DiscoveryError `INVALID_OPTION` */
export function checkUrlParts(url: string, destination: Destination): void {
  const { host, login, mode, port, socket } = destination;
  const database = String(login.database);
  // `readUrl` refuses unknown parameters. It accepts these, which the driver ignores in a query.
  const inEffect = new Map(Object.entries({ database, schema: database, host, port: String(port) }));
  // Prisma's template has `schema=public`, which many URLs of MySQL have kept. It means no place there.
  const isUsed = (name: string, value: string) =>
    `${name}=${value}` === "schema=public" ||
    (inEffect.get(name.toLowerCase().replace(/[-_]/g, "")) ?? value) === value;
  const parts = [...unusedPartsOf(url, { isUsed, compound: COMPOUND }), ...unusedLoginOf(url, destination)];
  checkUnusedParts("mysql", parts, {
    place: {
      does: `uses ${socket ? "its socket" : "the server"} and the database in the path of the URL`,
      advice: "To keep the present data, remove it from the URL. Only host:port/database and socket choose the place",
    },
    tls: { does: PROTECTION[mode], advice: "Write ssl-mode=VERIFY_IDENTITY", isSafe: mode === "verifyidentity" },
  });
}

function unusedLoginOf(url: string, { login, password }: Destination): UnusedPart[] {
  const advice = "This node logs in with user:password@ before the host, or with the option password. Write it there";
  const given = [...new URL(url.trim()).searchParams];
  return Object.entries({ user: login.user, password })
    .filter(([name, used]) => given.some(([written, value]) => written.toLowerCase() === name && value !== used))
    .map(([name]) => ({ part: `the parameter ${name} in the URL`, topic: "other", advice }));
}
