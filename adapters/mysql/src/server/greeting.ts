import type { Duplex } from "node:stream";

const HEADER_BYTES = 4;
const PROTOCOL = 10;
/** From the end of the server's version: a zero, the id of the connection, eight bytes of the challenge, and a filler. */
const TO_CAPABILITIES = 14;
const CLIENT_SSL = 0x800;

/** Calls back if the first packet of the server offers no TLS, before the driver reads that packet. */
export function whenWithoutTls(stream: Duplex, callback: () => void): void {
  let bytes = Buffer.alloc(0);
  stream.prependListener("data", function read(chunk: Buffer) {
    bytes = Buffer.concat([bytes, chunk]);
    if (bytes.length < HEADER_BYTES || bytes.length < HEADER_BYTES + bytes.readUIntLE(0, 3)) return;
    stream.off("data", read);
    const at = bytes.indexOf(0, HEADER_BYTES) + TO_CAPABILITIES;
    if (bytes[HEADER_BYTES] === PROTOCOL && at + 2 <= bytes.length && !(bytes.readUInt16LE(at) & CLIENT_SSL))
      callback();
  });
}
