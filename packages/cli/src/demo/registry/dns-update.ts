import { randomInt } from "node:crypto";
import { createSocket } from "node:dgram";
import { setTimeout as pause } from "node:timers/promises";

/** A DNS record to add or remove. */
export type Update = { readonly name: string; readonly remove?: boolean } & (
  | { readonly service: { readonly port: number; readonly target: string } }
  /** IPv4. */
  | { readonly address: string }
);

export interface Zone {
  /** The address of the zone's name server. */
  readonly host: string;
  readonly port: number;
  readonly name: string;
}

const OPCODE_UPDATE = 5 << 11;
const TYPES = Object.freeze({ A: 1, SOA: 6, SRV: 33 });
const CLASSES = Object.freeze({ IN: 1, NONE: 254 });
const TTL_SECONDS = 1;
const ASK_AGAIN_MS = 500;

/**
 * Changes a zone atomically (RFC 2136). Repeats the request until the server answers, which is safe.
 *
 * @throws Error if the server refuses or is unreachable; the signal's reason if it aborts
 */
export async function updateZone(zone: Zone, updates: readonly Update[], signal: AbortSignal): Promise<void> {
  const id = randomInt(0x1_0000);
  const message = encodeUpdate(id, zone.name, updates);
  const socket = createSocket("udp4");
  const over = new AbortController();
  try {
    const code = await new Promise<number>((resolve, reject) => {
      signal.addEventListener("abort", () => reject(signal.reason), { signal: over.signal });
      if (signal.aborted) reject(signal.reason);
      const fail = ({ message }: Error) =>
        reject(new Error(`cannot send an update for ${zone.name} to ${zone.host}:${zone.port}: ${message}`));
      socket.on("error", fail);
      socket.on("message", (bytes) => {
        if (bytes.length >= 12 && bytes.readUInt16BE() === id) resolve(bytes.readUInt8(3) & 0xf);
      });
      // The callback receives an error if there is no route.
      socket.connect(zone.port, zone.host, async (error?: Error) => {
        if (error) return fail(error);
        while (!over.signal.aborted) {
          socket.send(message);
          await pause(ASK_AGAIN_MS, undefined, { signal: over.signal }).catch(() => {});
        }
      });
    });
    if (code === 0) return;
    const advice = "configure the zone there and allow updates from this machine";
    throw new Error(`${zone.host}:${zone.port} refuses to update ${zone.name} (code ${code}); ${advice}.`);
  } finally {
    over.abort();
    socket.close();
  }
}

function encodeUpdate(id: number, zone: string, updates: readonly Update[]): Buffer {
  const header = [id, OPCODE_UPDATE, 1, 0, updates.length, 0].map(twoBytes);
  return Buffer.concat([
    ...header,
    encodeName(zone),
    ...[TYPES.SOA, CLASSES.IN].map(twoBytes),
    ...updates.map(encodeRecord),
  ]);
}

function encodeRecord(update: Update): Buffer {
  const isService = "service" in update;
  const data = isService ? encodeService(update.service) : Buffer.from(update.address.split(".").map(Number));
  const type = isService ? TYPES.SRV : TYPES.A;
  const fixed = update.remove ? [type, CLASSES.NONE, 0, 0] : [type, CLASSES.IN, 0, TTL_SECONDS];
  return Buffer.concat([encodeName(update.name), ...[...fixed, data.length].map(twoBytes), data]);
}

function encodeService({ port, target }: { readonly port: number; readonly target: string }): Buffer {
  return Buffer.concat([...[0, 0, port].map(twoBytes), encodeName(target)]);
}

function encodeName(name: string): Buffer {
  const labels = name.split(".").map((label) => Buffer.from(label));
  return Buffer.concat([...labels.flatMap((label) => [Buffer.of(label.length), label]), Buffer.of(0)]);
}

function twoBytes(value: number): Buffer {
  return Buffer.of(value >> 8, value & 0xff);
}
