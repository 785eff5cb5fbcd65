import { type Found, findServer } from "../../../scripts/lib/server-report.ts";
import { BindServer, findBind } from "../../harness/servers/bind.ts";
import { CoreDnsServer, findCoreDns } from "../../harness/servers/dns/coredns.ts";
import { findKnot, KnotServer } from "../../harness/servers/dns/knot.ts";
import type { ZoneServer } from "./zone-server.ts";

export interface NameServerKind {
  readonly name: string;
  /** Undefined if the server is not available. */
  readonly start: (() => Promise<ZoneServer>) | undefined;
}

async function kind<T extends Found>(
  [name, title]: readonly [string, string],
  find: () => Promise<T>,
  start: (found: T) => Promise<ZoneServer>,
): Promise<NameServerKind> {
  const found = await findServer(name, find);
  return { name: title, start: found && (() => start(found)) };
}

/** BIND keeps every change when it is killed. */
export const bind = await kind(["bind", "BIND"], findBind, BindServer.start);

/** The other servers whose zone can be changed at runtime. */
export const otherNameServers = () =>
  Promise.all([
    kind(["knot", "Knot"], findKnot, KnotServer.start),
    kind(["coredns", "CoreDNS"], findCoreDns, CoreDnsServer.start),
  ]);
