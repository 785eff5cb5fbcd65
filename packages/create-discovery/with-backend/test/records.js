/**
 * Records with compare-and-set, which leases need.
 *
 *     GET    /records/orders/KEY    the time of the registry, and the record if there is one
 *     PUT    /records/orders/KEY    writes `value` if the record has `version`; responds with the new version or null
 *     DELETE /records/orders/KEY    removes the record
 */
import { randomUUID } from "node:crypto";
import { json } from "node:stream/consumers";

/** @type {Map<string, { value: string, version: string, writtenAt: number }>} */
const records = new Map();

/**
 * @param {string} key
 * @param {import("node:http").IncomingMessage} request
 */
export async function serveRecord(key, request) {
  if (request.method === "GET") return { timeMs: Date.now(), record: records.get(key) };
  if (request.method === "DELETE") return records.delete(key);
  // A request that was cut off writes nothing.
  const { value, version } = Object(await json(request).catch(() => ({})));
  if (value === undefined || records.get(key)?.version !== version) return null;
  const record = { value, version: randomUUID(), writtenAt: Date.now() };
  records.set(key, record);
  return record.version;
}
