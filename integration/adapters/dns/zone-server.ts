import { setTimeout as pause } from "node:timers/promises";
import type { ServerProcess } from "../../harness/servers/server-process.ts";
import { udpQuery } from "./udp-query.ts";

/** The zone of the servers. All its records, and negative responses, have a time to live of one second. */
export const ZONE = "rollcall.test";
/** A zone without data, for which the servers answer SERVFAIL. They answer REFUSED for all others. */
export const BROKEN_ZONE = "broken.test";

export const TTL_SECONDS = 1;

/** In milliseconds. A running server on this machine answers faster. */
const SILENT_MS = 150;

/** One record of a zone file. */
export interface ZoneRecord {
  /** The full name, without the final dot. */
  readonly name: string;
  readonly type: "A" | "AAAA" | "CNAME" | "SRV";
  readonly data: string;
}

export interface Change {
  readonly add?: readonly ZoneRecord[];
  readonly remove?: readonly ZoneRecord[];
}

/** A running name server whose zone can be changed. Disposal stops it. */
export interface ZoneServer extends AsyncDisposable {
  /** `127.0.0.1:port`, for UDP and TCP. */
  readonly address: string;
  readonly port: number;
  readonly process: ServerProcess;
  /** Applies a change, atomically unless it is very large. Resolves when the server's responses contain it. */
  change(change: Change): Promise<void>;
}

/** The first lines of a zone file. */
export function zoneHead(serial: number): string {
  return [
    `$ORIGIN ${ZONE}.`,
    `$TTL ${TTL_SECONDS}`,
    `@ ${TTL_SECONDS} IN SOA ns.${ZONE}. admin.${ZONE}. ${serial} 3600 600 86400 ${TTL_SECONDS}`,
    `@ IN NS ns.${ZONE}.`,
    "ns IN A 127.0.0.1",
    "",
  ].join("\n");
}

/** A line of a zone file. */
export function recordLine({ name, type, data }: ZoneRecord): string {
  return `${name}. ${TTL_SECONDS} IN ${type} ${data}`;
}

export function serviceRecord(name: string, target: string, port: number, weight = 0): ZoneRecord {
  return { name, type: "SRV", data: `0 ${weight} ${port} ${target}.` };
}

export function addressRecord(name: string, address: string): ZoneRecord {
  return { name, type: address.includes(":") ? "AAAA" : "A", data: address };
}

/** Resolves when the server answers queries for the zone. */
export async function ready(port: number, signal: AbortSignal, accepts: (serial: number) => boolean = () => true) {
  for (;;) {
    const serial = await udpQuery(port, ZONE, "SOA", signal).then(
      ({ answers = [] }) => answers.flatMap((answer) => (answer.type === "SOA" ? answer.data.serial : []))[0],
      () => undefined,
    );
    if (serial !== undefined && accepts(serial ?? 0)) return;
    signal.throwIfAborted();
    await pause(10);
  }
}

/** Pauses the server. Resolves when it no longer answers, because a signal does not stop a process immediately. */
export async function silence({ process, port }: ZoneServer): Promise<void> {
  process.pause();
  const isSilent = () =>
    udpQuery(port, ZONE, "SOA", AbortSignal.timeout(SILENT_MS)).then(
      () => false,
      () => true,
    );
  while (!(await isSilent()));
}
